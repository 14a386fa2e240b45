"""A program that runs its arguments as Spark's SQL, for `lake_readers.spark`. Its JVM ends with it."""

import importlib
import json
import sys
from typing import Any

SETTINGS = {
    "spark.master": "local[1]",
    "spark.ui.enabled": "false",
    "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
    "spark.sql.jsonGenerator.ignoreNullFields": "false",
}
ERRORS = (importlib.import_module("pyspark.errors").PySparkException, importlib.import_module("py4j.protocol").Py4JJavaError)
MICROSECONDS = "yyyy-MM-dd HH:mm:ss.SSSSSS"
FORMATS = f"map('timestampFormat', '{MICROSECONDS}xxx', 'timestampNTZFormat', '{MICROSECONDS}')"


def answer(session: Any, statement: str) -> object:
    """Fractions are texts, so that they keep all digits."""
    try:
        rows = session.sql(statement).selectExpr(f"to_json(struct(*), {FORMATS})").collect()
    except ERRORS as error:
        return str(error)
    return [json.loads(text, parse_float=str) for (text,) in rows]


if __name__ == "__main__":
    with importlib.import_module("pyspark.sql").SparkSession.builder.config(map=SETTINGS).getOrCreate() as spark:
        print(json.dumps([answer(spark, statement) for statement in sys.argv[1:]]))
