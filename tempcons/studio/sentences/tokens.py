"""Turn a text into plain words: without asides, typing errors and idioms, and with weights and ages as percentages."""

import re
from difflib import get_close_matches
from itertools import chain

from tempcons.studio.effects.table import effect_table
from tempcons.studio.sentences import vocabulary as known
from tempcons.studio.sentences.vocabulary import TABLE

VALID = frozenset(re.findall("[a-z]+", str(TABLE)))  # words that are never corrected
YEARS_PER_STRENGTH = 30
MIDDLE_AGE = 35  # a requested age from this on means "older", as the person's own age isn't known
WEIGHT = re.compile(
    r"(?:(?<!\d):+ ?|(?:strength|weight|intensity):? |(?<![\w/.])(?=\d?\.\d))(\d?\.?\d+)(?![\w%]| ?[%y])"
)
SPAN_OF_YEARS = re.compile(r"\b(\d\d?) (years?|yrs?|decades?)\b(?! old\b| of age)( younger| off| ago| older)?")
AGE = re.compile(
    r"\b(?:(?:aged?|age of|age \w+ to|looks?|like|about|around|be|he's|she's|was|were|is|"
    r"him|her|me|at|in (?:his|her|my)) (\d\d?\d?)s?\b"
    r"(?![%\w]| (?:years?|yrs?|y ?o)\b)|(\d\d?\d?) ?(?:(?:years?|yrs?) (?:old|of age)|y ?o)\b)"
)
ROLE = re.compile(r"\b(into|to|as|like|(?:make|turn) (?:him|her|me)) an? (?:(\w+) )?(\w+)(?= ,| with| and| please|$)")


def tokenize(text: str) -> tuple[list[str], list[str], dict[str, str]]:
    """Return a text's words, with "," for punctuation; its asides; and the correction of each misspelt word."""
    names = {word.lower() for word in re.findall(r"(?<=\w )[A-Z][a-z]+", text)}
    text = text.lower().replace("\u2019", "'")
    asides = []
    for pattern in TABLE["asides"]:
        while match := re.search(pattern, text):
            asides.append(match[1].strip())
            text = text[: match.start(1)] + text[match.end(1) :]
    text = WEIGHT.sub(lambda match: f" {100 * float(match[1]):.0f}% ", re.sub(r"[-=]+>", " convert to ", text))
    text = re.sub(r"[,;.!?()\[\]|\n]| -+ ", " , ", re.sub(r"(?<=\d) ?(%|percent)", "% ", re.sub("[&+]", " and ", text)))
    tokens = re.findall(r"\d+%|#?[^\W_]+(?:'\w+)?|[,/]|[^\x00-\x7f\w\s\u2010-\u201f]", text)
    corrected = _corrections(set(tokens) - names)
    text = " ".join(str(TABLE["numbers"].get(word, corrected.get(word, word))) for word in tokens)
    text = ROLE.sub(_role, AGE.sub(_age, SPAN_OF_YEARS.sub(_span_of_years, text)))
    for pattern, plain in TABLE["idioms"].items():
        text = re.sub(rf"\b(?:{pattern})(?!\w)", plain, text)
    return text.replace("/", ",").split(), asides, corrected


def _corrections(tokens: set[str]) -> dict[str, str]:
    table = effect_table()
    phrases = [*known.ENTRIES, *known.DYED, *known.THINGS, *known.words("correctable"), *chain(*table.shades.values())]
    targets = set(re.findall("[a-z]+", " ".join(chain(phrases, *table.phrases.values()))))
    unknown = [word for word in sorted(tokens - targets - VALID) if word.isalpha() and not known.is_colour(word)]
    near = {word: [target for target in sorted(targets) if _is_slip(word, target)] for word in unknown}
    splits = [(word, word[:index], word[index:]) for word in unknown for index in range(3, len(word))]
    glued = {word: f"{first} {second}" for word, first, second in splits if first in targets and second in known.NOUNS}
    return glued | {word: get_close_matches(word, meant, n=1, cutoff=0)[0] for word, meant in near.items() if meant}


def _is_slip(word: str, meant: str) -> bool:
    """Whether a word is another with a suffix, swapped letters, one too few or many, or a wrong vowel."""
    if re.sub("(i[sz]e|ify|ish)$", "", word) == meant or re.sub(r"(.)\1$", r"\1", word) == meant:
        return True
    if word[0] != meant[0] or abs(len(word) - len(meant)) > len(meant) // 4:
        return False
    pattern = re.sub("[aeiouy]", "a", word)
    meant_pattern = re.sub("[aeiouy]", "a", meant)
    has_same_consonants = len(word) > 4 and pattern == meant_pattern
    cutoff = 0.75 if len(meant) > 7 and word[:4] == meant[:4] else 0.85  # long words are rarely confused
    return sorted(word) == sorted(meant) or has_same_consonants or bool(get_close_matches(word, [meant], 1, cutoff))


def _span_of_years(match: re.Match[str]) -> str:
    years = int(match[1]) * (10 if match[2].startswith("decade") else 1)
    is_younger = re.search(r"\b(young(er)?|de age|years? (off|ago)|(take off|remove) \d+)\b", match.string)
    return f"{'younger' if is_younger else 'older'} {100 * years / YEARS_PER_STRENGTH:.0f}%"


def _age(match: re.Match[str]) -> str:
    return "older" if int(match[1] or match[2]) >= MIDDLE_AGE else "younger"


def _role(match: re.Match[str]) -> str:
    # In "make him an old man", the noun only carries the adjective.
    is_carrier = match[2] and known.ROLES.get(match[3]) in ("feminine", "masculine")
    is_other = re.search(r"\bhim\b.*(woman|girl|lady)|\bher\b.* (man|guy|boy)", match.string)
    if match[3] not in known.ROLES or (is_carrier and not is_other):
        return match[0]
    return f"{match[1]} {(match[2] or '').replace('little', '')} {known.ROLES[match[3]]}"
