"""The cache behind the tests' shared work."""

import pickle

MAX_BYTES = 300 << 20  # of one function's results


def contents(*arguments, **options) -> int:
    """A key for arguments that can be pickled. SHA-256 would take about as long as a small network does."""
    return hash(pickle.dumps((arguments, options)))


def remembered(function, key_of=contents):
    """Cache a function's results by ``key_of`` its arguments, unless that is None. Each call gets its own copy."""
    results = {}
    total_bytes = 0

    def call(*arguments, **options):
        nonlocal total_bytes
        key = key_of(*arguments, **options)
        if key is None:
            return function(*arguments, **options)
        if pickled := results.get(key):
            return pickle.loads(pickled)  # several times as fast as a deep copy
        if total_bytes > MAX_BYTES:
            results.clear()
            total_bytes = 0
        result = function(*arguments, **options)
        results[key] = pickled = pickle.dumps(result)
        total_bytes += len(pickled)
        return result

    return call
