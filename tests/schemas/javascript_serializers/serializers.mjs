// Does the jobs of schema_clients_test.py with Confluent's serializers. The argument is a FileDescriptorSet.
import { readFileSync } from "node:fs";
import { Agent } from "node:https";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const require = createRequire(`${process.cwd()}/`);
const confluent = require("@confluentinc/schemaregistry");
const protobuf = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");

const files = protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, readFileSync(process.argv[2])));
const Order = files.getMessage("shop.Order");
const HEADER = confluent.VALUE_SCHEMA_ID_HEADER;
const FORMATS = {
  AVRO: { Serializer: confluent.AvroSerializer, Deserializer: confluent.AvroDeserializer },
  JSON: { Serializer: confluent.JsonSerializer, Deserializer: confluent.JsonDeserializer },
  PROTOBUF: { Serializer: confluent.ProtobufSerializer, Deserializer: confluent.ProtobufDeserializer },
};

async function write(client, job) {
  const serializer = new FORMATS[job.format].Serializer(client, confluent.SerdeType.VALUE, {
    autoRegisterSchemas: job.register,
    useLatestVersion: job.latest,
    useSchemaId: job.id,
    normalizeSchemas: job.normalize,
    schemaIdSerializer: job.inHeader ? confluent.HeaderSchemaIdSerializer : undefined,
    ...{ JSON: { validate: true }, PROTOBUF: { registry: protobuf.createMutableRegistry(Order) } }[job.format],
  });
  const headers = {};
  const message = job.format === "PROTOBUF" ? protobuf.fromJson(Order, job.message) : job.message;
  const value = await serializer.serialize(job.topic, message, headers);
  return { value: value.toString("base64"), header: headers[HEADER]?.toString("base64") };
}

async function read(client, { format, topic, latest, record }) {
  const settings = { useLatestVersion: latest, validate: true };
  const deserializer = new FORMATS[format].Deserializer(client, confluent.SerdeType.VALUE, settings);
  const headers = record.header ? { [HEADER]: Buffer.from(record.header, "base64") } : {};
  const message = await deserializer.deserialize(topic, Buffer.from(record.value, "base64"), headers);
  return format === "PROTOBUF" ? protobuf.toJson(Order, message) : message;
}

for await (const line of createInterface({ input: process.stdin })) {
  const job = JSON.parse(line);
  const httpsAgent = new Agent({ ca: readFileSync(job.authority), keepAlive: true });
  const client = new confluent.SchemaRegistryClient({
    baseURLs: [job.url],
    basicAuthCredentials: { credentialsSource: "USER_INFO", userInfo: `${job.user}:${job.password}` },
    createAxiosDefaults: { httpsAgent, proxy: false },
  });
  try {
    console.log(JSON.stringify({ result: await (job.message ? write : read)(client, job) }));
  } catch (error) {
    console.log(JSON.stringify({ error: String(error) }));
  }
  httpsAgent.destroy();
}
