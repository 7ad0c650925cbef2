"""One SQL text with two renderings: the user's spellings for sc-sql, and distinct names for plain DuckDB."""

import re

CHOICE = re.compile("«(.*?)¦(.*?)»")


def either(user: str, reference: str) -> str:
    return f"«{for_user(user)}¦{for_reference(reference)}»"


def for_user(template: str) -> str:
    return CHOICE.sub(r"\1", template)


def for_reference(template: str) -> str:
    return CHOICE.sub(r"\2", template)


def distinct(name: str, clashes: set[str]) -> str:
    """The reference's name. Unless it clashes among the operands' keys, it stays, and ignores case as usual."""
    return f"upper_{name}" if name in clashes and name.isupper() else name
