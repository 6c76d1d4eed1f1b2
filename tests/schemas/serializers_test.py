"""Confluent's serializers for Python work unchanged. schema_clients_test.py has those for Go and JavaScript."""

import base64
import importlib
import sys
import unittest

from tests.schemas.serializers_test_support import GENERATED, ClientError, Scenarios, price_reference, text_of

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, SchemaRegistryError, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import json_format

sys.path.append(GENERATED.name)
Order = importlib.import_module("shop.order_pb2").Order
HEADER = "__value_schema_id"


def write(client, job):
    kind, context = job["format"], SerializationContext(job["topic"], MessageField.VALUE, {})
    settings = {"auto.register.schemas": job["register"], "use.latest.version": job["latest"], "normalize.schemas": job["normalize"],
                "use.schema.id": job["id"], **({"schema.id.serializer": header_schema_id_serializer} if job["inHeader"] else {})}
    if kind == "PROTOBUF":
        value = ProtobufSerializer(Order, client, settings)(json_format.ParseDict(job["message"], Order()), context)
    else:
        schema = Schema(text_of("order", kind), kind, [SchemaReference(**price_reference(kind))])
        serializer = AvroSerializer if kind == "AVRO" else JSONSerializer
        value = serializer(schema_registry_client=client, schema_str=schema, conf=settings)(job["message"], context)
    return {"value": base64.b64encode(value).decode(), "header": base64.b64encode(context.headers.get(HEADER, b"")).decode()}


def read(client, job):
    value, header = (base64.b64decode(job["record"].get(part) or "") for part in ("value", "header"))
    context = SerializationContext(job["topic"], MessageField.VALUE, {HEADER: header} if header else {})
    settings = {"use.latest.version": job["latest"]}
    if job["format"] == "PROTOBUF":
        return json_format.MessageToDict(ProtobufDeserializer(Order, settings, client)(value, context))
    deserializer = AvroDeserializer if job["format"] == "AVRO" else JSONDeserializer
    return deserializer(schema_registry_client=client, schema_str=None, conf=settings)(value, context)


def python(job):
    settings = {"url": job["url"], "ssl.ca.location": job["authority"], "basic.auth.user.info": f"{job['user']}:{job['password']}"}
    try:
        with SchemaRegistryClient(settings) as client:
            return (write if "message" in job else read)(client, job)
    except SchemaRegistryError as error:
        raise ClientError(str(error)) from error


class Python(Scenarios, unittest.TestCase):
    language, readers = staticmethod(python), (python,)


if __name__ == "__main__":
    unittest.main()
