"""Prints and commits the committed values of a topic with librdkafka until its input has a byte. usage: reader.py BOOTSTRAP GROUP TOPIC"""

import select
import sys

from confluent_kafka import Consumer

consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": sys.argv[2], "enable.auto.commit": False, "auto.offset.reset": "error"})
consumer.subscribe([sys.argv[3]])
while not select.select([sys.stdin], [], [], 0)[0]:
    messages = consumer.consume(1000, 0.1)
    for message in messages:
        assert not message.error(), message.error()
        print(message.value().decode(), flush=True)
    if messages:
        consumer.commit(asynchronous=False)
consumer.close()
