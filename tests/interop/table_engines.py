"""Read an Iceberg table with a third-party engine, and print one JSON object per row, in offset order.

    build/interop/venv/bin/python table_engines.py pyiceberg|clickhouse DIRECTORY|s3://BUCKET/PATH [CONDITION]

Binary values are printed in hexadecimal. S3 needs AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
"""

import json
import os
import sys
from pathlib import Path
from typing import Any

import pyarrow
from pyiceberg.table import StaticTable

Row = dict[str, Any]
OFFSET = "litelink_offset"

# Both engines use the AWS SDK, which would otherwise ask the instance metadata service for a region.
os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_REGION="us-east-1", AWS_DEFAULT_REGION="us-east-1")
sys.path.append(str(Path(sys.prefix).parent / "clickhouse"))


def s3_access() -> list[str]:
    return [os.environ[name] for name in ("AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]


def rows_of(table: pyarrow.Table) -> list[Row]:
    return sorted(table.to_pylist(maps_as_pydicts="strict"), key=lambda row: row[OFFSET])


def open_table(location: str) -> StaticTable:
    if not location.startswith("s3://"):
        return StaticTable.from_metadata(str(Path(location).resolve()))
    access = dict(zip(("s3.endpoint", "s3.access-key-id", "s3.secret-access-key"), s3_access(), strict=True))
    return StaticTable.from_metadata(location, access | {"s3.region": "us-east-1"})


def pyiceberg(location: str, condition: str = "true") -> list[Row]:
    return rows_of(open_table(location).scan(row_filter=condition).to_arrow())


def clickhouse(location: str, condition: str = "true") -> list[Row]:
    import chdb

    if location.startswith("s3://"):
        endpoint, key, secret = s3_access()
        source = f"icebergS3('{endpoint}/{location.removeprefix('s3://')}/', '{key}', '{secret}')"
    else:
        source = f"icebergLocal('{Path(location).resolve()}/')"
    # ClickHouse has one type for text and binary, so the table's schema tells them apart.
    settings = "output_format_arrow_string_as_string = 0, use_iceberg_metadata_files_cache = 0"
    result = chdb.query(f"SELECT * FROM {source} WHERE {condition} SETTINGS {settings}", "ArrowStream").bytes()
    table = pyarrow.ipc.open_stream(result).read_all()
    return rows_of(table.cast(open_table(location).schema().as_arrow()))


ENGINES = {"pyiceberg": pyiceberg, "clickhouse": clickhouse}

if __name__ == "__main__":
    for found in ENGINES[sys.argv[1]](*sys.argv[2:]):
        print(json.dumps(found, default=bytes.hex, ensure_ascii=False, separators=(",", ":")))
