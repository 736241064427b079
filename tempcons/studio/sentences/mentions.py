"""Spot the known edits in a clause, wherever they stand, with their colours and strengths."""

import re
from dataclasses import dataclass, field

from tempcons.studio.effects.colours import MODIFIERS, find_colour
from tempcons.studio.effects.table import Dye, effect_table
from tempcons.studio.sentences import vocabulary as known
from tempcons.studio.sentences.vocabulary import DYED, VocabularyEntry, content

LONGEST_PHRASE = 5  # the number of words in the longest phrase that is matched
HAIR_COLOURS = ("blond", "brunette", "ginger")  # these colours mean the hair even without a noun
NOUNS = known.NOUNS | known.words("feature") - {"pale"}


@dataclass
class Mention:
    """An entry of the vocabulary that a clause names."""

    entry: VocabularyEntry
    places: list[int]  # the indices of its words
    modifiers: list[str] = field(default_factory=list)  # words of degree and size


def find_mentions(words: list[str]) -> list[Mention]:
    """Return the entries that a clause names, in their order."""
    places = [index for index, word in enumerate(words) if content([word])]
    mentions = _phrases(words, places)
    mentions = sorted(mentions + _dyes(words, places, mentions), key=lambda mention: min(mention.places))
    used = {index for mention in mentions for index in mention.places}
    for index, word in enumerate(words):
        if not mentions or index in used or not (known.is_modifier(word) or word in known.SIZES):
            continue
        owner = next((mention for mention in mentions if max(mention.places) > index), mentions[-1])
        following = next((i for i in places if i > index and words[i] not in known.SIZES), None)
        if word in known.SIZES:  # big glasses and thick black hair have another shape, which no strength gives them
            is_for_other = following is not None and following not in used and words[following] in NOUNS
            fits = owner.entry.group not in ("glasses", "hair", "eyes") and not is_for_other
        else:  # "very" in "a very nice beard" belongs to "nice", and sets no strength
            fits = word.endswith("%") or following is None or following in used
        if fits:
            owner.modifiers.append(word)
            owner.places.append(index)
    return mentions


def _phrases(words: list[str], places: list[int]) -> list[Mention]:
    """Match the longest phrases first. Spaces don't count, so "sun glasses" are sunglasses."""
    entries = {
        "".join(content(re.split("[ _-]", re.sub("make.up", "makeup", phrase.lower())))): entry
        for entry in known.all_entries()
        for phrase in (entry.phrase, *entry.phrases)
        if not phrase.endswith(" off")  # removal is read from the clause's intent instead
    }
    mentions = []
    free = set(places)
    for length in range(LONGEST_PHRASE, 0, -1):
        for start in range(len(places) - length + 1):
            span = [words[index] for index in places[start : start + length]]
            entry = entries.get("".join(span))
            if not entry and length == 2 and start + length == len(places):  # "make her eyebrows thicker"
                entry = entries.get("".join(span[::-1]))
            if not entry or not free.issuperset(places[start : start + length]):
                continue
            beside = {words[index] for index in places[max(start - 1, 0) : start + 2]} - {span[0]}
            # "Thin lips" aren't a slim face, and "thin brows" aren't the effect that is named brows.
            other_nouns = (known.NOUNS if span[0] in known.SIZES else known.PARTS) - {"cheeks"}
            is_adjective = entry.group == "weight" and beside & other_nouns
            if length > 1 or not (is_adjective or (span[0] in known.PARTS and beside)):
                mentions.append(Mention(entry, places[start : start + length]))
                free -= set(mentions[-1].places)
    return mentions


def _dyes(words: list[str], places: list[int], mentions: list[Mention]) -> list[Mention]:
    """Give each colour to its noun. Return the dyes, and colour the facial hair among ``mentions``."""
    taken = {index: mention for mention in mentions for index in mention.places}
    nouns = [index for index in places if index in taken or words[index] in NOUNS]
    nouns = [index for index in nouns if index not in taken or taken[index].entry.group not in ("age", "mood")]
    colours = [i for i in places if i not in taken and (words[i] in MODIFIERS or known.is_colour(words[i]))]
    # Colours may precede their nouns ("red hair blue eyes") or follow them ("hair red eyes blue").
    starts_with_noun = bool(nouns and colours) and words[nouns[0]] in DYED and nouns[0] < colours[0]
    is_postfix = starts_with_noun and colours[-1] > nouns[-1]
    owned: dict[int, list[int]] = {index: [] for index in nouns if words[index] == "lipstick"}
    for index in colours:
        before = [i for i in nouns if i < index][-1:]
        after = [i for i in nouns if i > index][:1]
        owner = next(iter(before + after if is_postfix else after + before), index)
        is_dyed = words[owner] == "hair" or (owner == index + 1 and words[owner] in ("beard", "moustache", "mustache"))
        owner = index if words[index] in HAIR_COLOURS and not is_dyed else owner
        # In "make her brown hair red", the later colour is the wanted one.
        owned[owner] = [*(i for i in owned.get(owner, []) if (i < owner) == (index < owner)), index]
    dyes = []
    for owner, indices in owned.items():
        if owner in taken and taken[owner].entry.group == "beard":
            entry = taken[owner].entry
            colour, used = _colour(words, indices, "hair")
            if colour:
                taken[owner].entry = entry._replace(
                    phrase=f"{colour} {entry.phrase}", edit="", filter=f"{entry.filter}:{colour}"
                )
                taken[owner].places += used
        elif owner not in taken and (dye := "hair" if words[owner] in HAIR_COLOURS else DYED.get(words[owner])):
            colour, used = _colour(words, indices, dye)
            if colour or words[owner] == "lipstick":
                entry = VocabularyEntry(f"{colour} {dye}".strip(), filter=f"{dye}:{colour}".rstrip(":"), group=dye)
                dyes.append(Mention(entry, [owner, *used]))
    return dyes


def _colour(words: list[str], indices: list[int], dye: Dye) -> tuple[str, list[int]]:
    """Return the longest colour among some words, and their indices. A dye's own shades come before CSS colours."""
    count = len(indices)
    spans = [indices[start:end] for start in range(count) for end in range(start + 1, min(start + 3, count) + 1)]
    named = [(" ".join(words[index] for index in span), span) for span in spans]
    valid = [(name, span) for name, span in named if find_colour(name, dye) is not None]
    shades = effect_table().shades[dye]
    return max(valid, key=lambda item: (len(item[1]), item[0] in shades and item[0] != "dark"), default=("", []))
