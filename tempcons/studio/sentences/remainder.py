"""Decide what becomes of a clause's words that name no known edit: a raw prompt, or a note that they are ignored."""

import re
from collections.abc import Sequence

from tempcons.studio.sentences import vocabulary as known
from tempcons.studio.sentences.clauses import HAIRSTYLES, Clause
from tempcons.studio.sentences.mentions import Mention
from tempcons.studio.sentences.vocabulary import NOISE, PARTS, VocabularyEntry, content

FEATURES = known.words("feature")
LIKENESS = re.compile(r"(looks? like|into) (?!(he|she|i|it|they)\b)")


def split_remainder(clause: Clause, mentions: Sequence[Mention], has_known: bool) -> tuple[list[Mention], list[str]]:
    """Return a clause's raw prompt, if it has one, and its runs of ignored words.

    Args:
        has_known: the text names a known edit, in this clause or another.
    """
    words = clause.words
    used = {index for mention in mentions for index in mention.places}
    rest = [index for index, word in enumerate(words) if index not in used and content([word])]
    prompt = _beside_mentions(words, rest, mentions) if mentions else _whole_clause(clause, has_known)
    if clause.intent == "replace" and not known.IMPOSSIBLE.keys() & set(words):
        prompt = []
        rest = [index for index in rest if words[index] not in PARTS]
    if any(mention.entry.group == "style" for mention in mentions):
        rest = [index for index in rest if words[index] != "style"]
    rest += [index for index, word in enumerate(words) if mentions and index not in used and known.is_modifier(word)]
    ignored = set(rest).difference(*(mention.places for mention in prompt))
    runs = "".join(f" {word}" if index in ignored else "," for index, word in enumerate(words)).split(",")
    return prompt, [run.strip() for run in runs if run]


def _beside_mentions(words: list[str], rest: list[int], mentions: Sequence[Mention]) -> list[Mention]:
    """Find a feature or a described part, with the word before it: "a bald bearded man", "long blond hair"."""
    rest = [index for index in rest if words[index] not in NOISE]
    names_hair = any(mention.entry.group == "hair" for mention in mentions)
    hairstyle = [index for index in rest if names_hair and words[index] in HAIRSTYLES]
    nouns = [index for index in rest if words[index] in FEATURES or (words[index] in PARTS and index - 1 in rest)]
    places = [index for index in rest if index in hairstyle + nouns or index + 1 in nouns]
    phrase = [words[index] for index in places] + (["hair"] if hairstyle else [])
    return [Mention(VocabularyEntry(" ".join(phrase)), places)] if places else []


def _whole_clause(clause: Clause, has_known: bool) -> list[Mention]:
    """Take a clause as a prompt. Next to known edits it must be about the head, or about something to be refused."""
    words = clause.words
    terms = [word for word in content(words) if word not in NOISE]
    if not has_known:
        is_prompt = bool(terms) or ("a" in words and not known.words("subject").isdisjoint(words))
    else:
        names_thing = not (FEATURES | HAIRSTYLES | known.STYLES | known.IMPOSSIBLE.keys()).isdisjoint(terms)
        is_described = len(terms) > 1 and not (PARTS | {"style"}).isdisjoint(terms)
        is_prompt = names_thing or is_described or bool(terms and LIKENESS.search(" ".join(words)))
    places = [index for index, word in enumerate(words) if word not in known.INSTRUCTIONS and word not in NOISE]
    phrase = [words[index] for index in places if not known.is_modifier(words[index])]
    phrase = phrase if clause.intent == "add" else content(phrase)
    phrase = [*phrase[1:], phrase[0]] if phrase and phrase[0] in PARTS else phrase  # "make her hair curly"
    modifiers = list(filter(known.is_modifier, words))
    return [Mention(VocabularyEntry(" ".join(phrase)), places, modifiers)] if is_prompt and phrase else []
