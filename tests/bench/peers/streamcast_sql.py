"""streamcast's log.sql on the rows of Parquet files: streamcast_sql.py DIRECTORY FILE...

Loads them with litelink's bulk ingest. Then, for each query on standard input, prints its first row and the wall and CPU
seconds of a warm call.
"""

import json
import sys
import time

import litelink
import pyarrow
import pyarrow.parquet


def main(directory: str, *files: str) -> None:
    columns = pyarrow.parquet.read_schema(files[0])
    schema = pyarrow.schema((field.name, field.type) for field in columns if field.name != "litelink_offset")
    batches = (
        batch.cast(schema)
        for file in files
        for batch in pyarrow.parquet.ParquetFile(file).iter_batches(columns=schema.names)
    )
    with litelink.new(directory, "trades", schema=schema, sort_by=["event_ts"]) as log:
        log.ingest(pyarrow.RecordBatchReader.from_batches(schema, batches), publish=False)
        for query in sys.stdin:
            log.sql(query).read_all()
            wall, cpu = time.perf_counter(), time.process_time()
            result = log.sql(query).read_all()
            warm = [time.perf_counter() - wall, time.process_time() - cpu]
            print(json.dumps({"warm": warm, "row": list(result.to_pylist()[0].values())}), flush=True)


main(*sys.argv[1:])
