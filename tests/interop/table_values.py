"""A schema with every type, rows with their extreme values, and what a table must return for them."""

import base64
import struct
from typing import Any

Json = dict[str, Any]


def nullable(kind: str, **keywords: Any) -> Json:
    return {"type": [kind, "null"], **keywords}


INT, DOUBLE, TEXT = nullable("integer"), nullable("number"), nullable("string")
FLOAT = nullable("number", format="float")
HEX = nullable("string", contentEncoding="base16")
LEVEL = nullable("object", properties={"price": {"type": "number"}, "size": FLOAT, "id": HEX}, required=["price"])

# Each column's type, and its values besides null.
COLUMNS: dict[str, tuple[Json, list[Any]]] = {
    "flag": (nullable("boolean"), [True, False]),
    "i32": (nullable("integer", format="int32"), [-(2**31), 2**31 - 1, 0, -1]),
    "i64": (INT, [-(2**63), 2**63 - 1, 2**53 + 1, 0]),
    "f32": (FLOAT, [0.1, 3.4028234e38, -3.4028234e38, 1e-45, -0.0, 0.0, 16777216]),
    "f64": (DOUBLE, [0.1 + 0.2, 1.7976931348623157e308, -1.7976931348623157e308, 5e-324, -0.0, 0.0, 7]),
    "zero": (DOUBLE, [0.0, -0.0]),
    "text": (TEXT, ["", "a\0b", "é𝄞\n\"\\'", "null", "\U0010ffff" * 40, "z" * 5000]),
    "short": (TEXT, ["buy", "sell", "é"]),
    "absent": (TEXT, []),
    'a "quoted" näme': (INT, [1]),
    "hex": (HEX, ["", "00", "ff" * 300, "c328"]),
    "b64": (nullable("string", contentEncoding="base64"), ["", "AA==", "+/8=", "YWJj"]),
    "fixed": (nullable("string", contentEncoding="base16", format="bytes4"), ["00000000", "ffffffff", "01020300"]),
    "ints": (nullable("array", items=INT), [[], [None], [-(2**63), None, 2**63 - 1], list(range(2100)), [0], [1]]),
    "bids": (nullable("array", items={"type": "array", "items": {"type": "number"}}), [[[1.5, 2], []], [[]], []]),
    "best": (LEVEL, [{"price": -0.0}, {"id": "00ff", "size": 0.1, "price": 2.5}]),
    "levels": (nullable("array", items=LEVEL), [[{"price": 3}, None], []]),
    "tags": (nullable("object", additionalProperties=TEXT), [{}, {"": "", "é\0": None, "k": "v", "K": "V"}]),
    "books": (
        nullable("object", additionalProperties=nullable("array", items=LEVEL)),
        [{"a": [{"price": 1, "id": "80"}, None], "b": [], "c": None}, {}],
    ),
    "dropped": (TEXT, ["old"]),
    "added": (INT, [5, 6]),
    "added_level": (LEVEL, [{"price": 3}]),
}


def row(number: int, names: list[str]) -> Json:
    """The columns cycle through their values and null."""
    choices = {name: [*COLUMNS[name][1], None] for name in names}
    return {name: values[number % len(values)] for name, values in choices.items()}


def kind_of(spec: Json) -> str:
    return str(spec["type"][0] if isinstance(spec["type"], list) else spec["type"])


def scalar(spec: Json, value: Any, engine: str) -> Any:
    if "contentEncoding" in spec:
        is_hex = spec["contentEncoding"] == "base16" and engine != "sc-sql"  # which prints all binary values as base64
        return bytes.fromhex(value) if is_hex else base64.b64decode(value)
    if spec.get("format") == "float":
        return struct.unpack("f", struct.pack("f", value))[0]
    return float(value) if kind_of(spec) == "number" else value


def reads_null_as_empty(engine: str, spec: Json) -> bool:
    """Limits of the engines, whatever wrote the file. sc-sql shows that the nulls are stored."""
    if engine == "pyiceberg":
        return spec is COLUMNS["levels"][0]  # it rebuilds a top-level list of structs without the null mask
    return engine == "clickhouse" and kind_of(spec) in ("array", "object")


def typed(spec: Json, value: Any, engine: str = "") -> Any:
    """A JSON value as an engine returns it."""
    if value is None and not reads_null_as_empty(engine, spec):
        return None
    if "items" in spec:
        return [typed(spec["items"], item, engine) for item in value or []]
    if "properties" in spec:
        return {name: typed(field, (value or {}).get(name), engine) for name, field in spec["properties"].items()}
    if "additionalProperties" in spec:
        return {key: typed(spec["additionalProperties"], item, engine) for key, item in (value or {}).items()}
    return scalar(spec, value, engine)
