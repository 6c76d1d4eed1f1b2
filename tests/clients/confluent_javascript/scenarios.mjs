// The scenarios of confluent_javascript_test.py. It exits 0 if everything was as expected.
// usage: node scenarios.mjs FOLDER_OF_THE_PACKAGE SCENARIO BOOTSTRAP
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import path from "node:path";

const [folder, scenario, bootstrap] = process.argv.slice(2);
const { Kafka } = createRequire(import.meta.url)(folder).KafkaJS;
const WAIT_MS_MAX = 60_000;
const PARTITIONS = 2;
const kafka = new Kafka({ "bootstrap.servers": bootstrap });
const topic = `${path.basename(folder)}-${scenario}`;  // also the name of the group
const replicas = bootstrap.split(",").length;
const clients = [];
const numbers = (from, to) => Array.from({ length: to - from }, (_, i) => from + i);
const values = (...members) => members.flatMap(({ records }) => records.map(({ value }) => Number(value))).sort((a, b) => a - b);

async function until(condition, what) {
  for (const deadline = Date.now() + WAIT_MS_MAX; !(await condition());) {
    assert.ok(Date.now() < deadline, `not within ${WAIT_MS_MAX} ms: ${what}`);
    await new Promise((wake) => setTimeout(wake, 20));
  }
}

async function connected(client) {
  clients.push(client);
  await client.connect();
  return client;
}

const admin = await connected(kafka.admin());
const producer = (options = {}) => connected(kafka.producer({ "enable.idempotence": true, ...options }));
const write = (to, from, end) => to.send({ topic, messages: numbers(from, end).map((i) => ({ value: String(i), partition: i % PARTITIONS })) });
const committed = async () => (await admin.fetchOffsets({ groupId: topic })).flatMap(({ partitions }) => partitions.map(({ offset }) => offset));

async function member(options = {}) {
  const consumer = await connected(kafka.consumer({ "group.id": topic, "auto.offset.reset": "earliest", ...options }));
  const records = [];
  await consumer.subscribe({ topics: [topic] });
  await consumer.run({ eachMessage: async ({ message }) => { records.push(message); } });
  return { consumer, records };
}

async function group(options) {
  const [writer, first, second] = [await producer(), await member(options), await member(options)];
  await until(() => [first, second].every(({ consumer }) => consumer.assignment().length === 1), "each member has one partition");
  await write(writer, 0, 100);
  await until(() => first.records.length >= 50 && second.records.length >= 50, "each member reads its partition");
  assert.equal((await admin.describeGroups([topic])).groups[0].members.length, 2);
  await until(async () => (await committed()).join() === "50,50", "both members commit");
  await first.consumer.disconnect();
  await write(writer, 100, 200);
  await until(async () => (await committed()).join() === "100,100", "the member that stays reads both partitions");
  await second.consumer.disconnect();
  assert.deepEqual(values(first, second), numbers(0, 200));
  const isListed = async () => (await admin.listGroups()).groups.some(({ groupId }) => groupId === topic);
  assert.ok(await isListed());
  await admin.deleteGroups([topic]);
  assert.ok(!(await isListed()));
}

const scenarios = {
  async topics() {
    assert.equal(await admin.createTopics({ topics: [{ topic }] }), false, "the topic exists already");
    await write(await producer(), 0, 100);
    const described = await admin.fetchTopicMetadata({ topics: [topic] });
    assert.deepEqual((described.topics ?? described)[0].partitions.map((one) => one.replicas.length), [replicas, replicas]);
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "30" }] });
    const ends = await admin.fetchTopicOffsets(topic);
    assert.deepEqual(ends.map(({ partition, low, high }) => [partition, low, high]).sort(), [[0, "30", "50"], [1, "0", "50"]]);
    await admin.deleteTopics({ topics: [topic] });
    await until(async () => !(await admin.listTopics()).includes(topic), "the topic is gone");
  },

  async records() {
    const sent = [];
    for (const codec of ["none", "gzip", "snappy", "lz4", "zstd"]) {
      const messages = numbers(1, 101).map((i) => ({
        key: i % 10 ? `key ${i}` : null, value: i % 9 ? `${codec} ü `.repeat(i) : null, timestamp: String(Date.now() - i), headers: { codec },
      }));
      await (await producer({ "compression.codec": codec })).send({ topic, messages: messages.map((one) => ({ ...one, partition: 0 })) });
      sent.push(...messages);
    }
    const { records } = await member();
    await until(() => records.length >= sent.length, "all records are read");
    const text = (bytes) => bytes?.toString() ?? null;
    assert.deepEqual(records.map(({ key, value, timestamp, headers }) => (
      { key: text(key), value: text(value), timestamp, headers: { codec: text(headers.codec) } })), sent);
  },

  classic: () => group({ "partition.assignment.strategy": "cooperative-sticky", "heartbeat.interval.ms": 300, "auto.commit.interval.ms": 300 }),
  consumer: () => group({ "group.protocol": "consumer", "auto.commit.interval.ms": 300 }),

  async transactions() {
    const [writer, reader] = [await producer({ "transactional.id": topic }), await member({ "enable.auto.commit": false })];
    await until(() => reader.consumer.assignment().length === PARTITIONS, "the reader has joined");
    for (const [from, end, offset] of [[10, "commit", "10"], [20, "abort", "10"], [30, "commit", "30"]]) {
      const transaction = await writer.transaction();
      await write(transaction, from, from + 10);
      await transaction.sendOffsets({ consumer: reader.consumer, topics: [{ topic, partitions: [{ partition: 0, offset: String(from) }] }] });
      await transaction[end]();
      const [stable] = await reader.consumer.committed([{ topic, partition: 0 }]);  // waits for the markers
      assert.equal(stable.offset, offset);
    }
    await until(() => reader.records.length >= 20, "the committed records are read");
    assert.deepEqual(values(reader), [...numbers(10, 20), ...numbers(30, 40)]);
  },
};

assert.equal(await admin.createTopics({ topics: [{ topic, numPartitions: PARTITIONS, replicationFactor: replicas }] }), true);
await scenarios[scenario]();
await Promise.all(clients.map((client) => client.disconnect()));
