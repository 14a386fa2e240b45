"""Sends a job and prints its answer with nlp-kafka-rest-api, a client of Confluent's REST v2: program.py URL TOPIC KEY.

The library reads answers from the topic TOPIC-response.
"""

import json
import sys

from kafka_rest import Consumer, Producer

url, topic, key = sys.argv[1:]
Producer(kafka_rest_api_url=url, topic_id=topic).produce([{"text": "hello"}], "count", keys=[key])
with Consumer(kafka_rest_api_url=url, topic_id=topic) as consumer:
    print(json.dumps([record for poll in consumer.consume_all([key], interval_sec=0) for record in poll]))
