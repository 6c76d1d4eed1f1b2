package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// franz is github.com/twmb/franz-go with its package kadm.
type franz struct{ admin *kadm.Client }

func newFranz() franz { return franz{kadm.NewClient(openFranz())} }

func openFranz(options ...kgo.Opt) *kgo.Client {
	options = append(options, franzLogin()...)
	opened, err := kgo.NewClient(append(options, kgo.SeedBrokers(bootstrap...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	check(err)
	return opened
}

func (f franz) create(topic string, partitions, replicas int, configs map[string]string) error {
	given := map[string]*string{}
	for name, value := range configs {
		given[name] = &value
	}
	_, err := f.admin.CreateTopic(ctx, int32(partitions), int16(replicas), given, topic)
	return err
}

func (f franz) remove(topic string) error {
	_, err := f.admin.DeleteTopic(ctx, topic)
	return err
}

func (f franz) topics() map[string]string {
	listed, err := f.admin.ListTopics(ctx)
	check(err)
	found := map[string]string{}
	for name, topic := range listed {
		check(topic.Err)
		found[name] = topicText(len(topic.Partitions), len(topic.Partitions[0].Replicas), len(topic.Partitions[0].ISR))
	}
	return found
}

func (f franz) config(topic, name string) string {
	described, err := f.admin.DescribeTopicConfigs(ctx, topic)
	check(err)
	for _, config := range described[0].Configs {
		if config.Key == name {
			return *config.Value
		}
	}
	return ""
}

func (f franz) offsets(topic string, partitions int, which place) []int64 {
	list := map[place]func(context.Context, ...string) (kadm.ListedOffsets, error){
		firstOffset: f.admin.ListStartOffsets, lastOffset: f.admin.ListEndOffsets, stableOffset: f.admin.ListCommittedOffsets}
	listed, err := list[which](ctx, topic)
	check(err)
	check(listed.Error())
	found := make([]int64, partitions)
	for partition := range found {
		found[partition] = listed[topic][int32(partition)].Offset
	}
	return found
}

func (f franz) deleteRecords(topic string, partition int, before int64) {
	var asked kadm.Offsets
	asked.AddOffset(topic, int32(partition), before, -1)
	deleted, err := f.admin.DeleteRecords(ctx, asked)
	check(err)
	check(deleted.Error())
	expect("the first offset that DeleteRecords tells", deleted[topic][int32(partition)].LowWatermark, before)
}

func (f franz) write(topic, codec string, records []record) {
	f.writeBy(topic, codec, records, kgo.DisableIdempotentWrite())
}

func (f franz) writeIdempotently(topic, codec string, records []record) {
	f.writeBy(topic, codec, records)
}

func (f franz) writeBy(topic, codec string, records []record, options ...kgo.Opt) {
	codecs := map[string]kgo.CompressionCodec{"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(),
		"snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}
	producer := openFranz(append(options, kgo.ProducerBatchCompression(codecs[codec]))...)
	defer producer.Close()
	check(producer.ProduceSync(ctx, toFranz(topic, records)...).FirstErr())
}

func toFranz(topic string, records []record) []*kgo.Record {
	var made []*kgo.Record
	for _, r := range records {
		one := &kgo.Record{Topic: topic, Partition: int32(r.partition), Timestamp: r.at, Key: r.key, Value: r.value}
		for _, h := range r.headers {
			one.Headers = append(one.Headers, kgo.RecordHeader{Key: h.name, Value: h.value})
		}
		made = append(made, one)
	}
	return made
}

func fromFranz(r *kgo.Record) record {
	made := record{partition: int(r.Partition), offset: r.Offset, at: r.Timestamp, key: r.Key, value: r.Value}
	for _, h := range r.Headers {
		made.headers = append(made.headers, header{h.Key, h.Value})
	}
	return made
}

func (f franz) read(topic string, partition int, committed bool) []record {
	isolation := kgo.ReadUncommitted()
	if committed {
		isolation = kgo.ReadCommitted()
	}
	start := map[string]map[int32]kgo.Offset{topic: {int32(partition): kgo.NewOffset().AtStart()}}
	consumer := openFranz(kgo.ConsumePartitions(start), kgo.FetchIsolationLevel(isolation))
	defer consumer.Close()
	var found []record
	for {
		fetches := consumer.PollFetches(ctx)
		check(fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Value) == lastValue {
				return found
			}
			found = append(found, fromFranz(r))
		}
	}
}

type franzMember struct{ *kgo.Client }

func (f franz) join(group, topic string) member {
	return franzMember{openFranz(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())}
}

func (m franzMember) next(wait time.Duration) (record, bool) {
	soon, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	fetches := m.PollRecords(soon, 1)
	if soon.Err() == nil {
		tolerate(fetches.Err())
	}
	for _, r := range fetches.Records() {
		return fromFranz(r), true
	}
	return record{}, false
}

func (m franzMember) commit() { check(m.CommitUncommittedOffsets(ctx)) }
func (m franzMember) leave()  { m.Close() }

func (f franz) groups() []string {
	listed, err := f.admin.ListGroups(ctx)
	check(err)
	return listed.Groups()
}

func (f franz) group(group string) (state string, partitions []int) {
	described, err := f.admin.DescribeGroups(ctx, group)
	check(err)
	check(described.Error())
	for _, one := range described[group].Members {
		count := 0
		if assigned, known := one.Assigned.AsConsumer(); known {
			for _, topic := range assigned.Topics {
				count += len(topic.Partitions)
			}
		}
		partitions = append(partitions, count)
	}
	return described[group].State, partitions
}

func (f franz) committed(group, topic string, partitions int) []int64 {
	fetched, err := f.admin.FetchOffsetsForTopics(ctx, group, topic)
	check(err)
	check(fetched.Error())
	found := make([]int64, partitions)
	for partition := range found {
		found[partition] = fetched[topic][int32(partition)].At
	}
	return found
}

func (f franz) removeGroup(group string) error {
	_, err := f.admin.DeleteGroup(ctx, group)
	return err
}

type franzTransaction struct{ *kgo.Client }

func (f franz) transact(id string) transaction {
	producer := franzTransaction{openFranz(kgo.TransactionalID(id))}
	_, _, err := producer.ProducerID(ctx) // gets an epoch, and so ends what a predecessor has left open
	check(err)
	return producer
}

func (t franzTransaction) begin() { check(t.BeginTransaction()) }
func (t franzTransaction) close() { t.Close() }

func (t franzTransaction) write(topic string, records []record) {
	check(t.ProduceSync(ctx, toFranz(topic, records)...).FirstErr())
}

func (t franzTransaction) end(commits bool) {
	check(t.EndTransaction(ctx, kgo.TransactionEndTry(commits)))
}

func (f franz) copyOnce(group, from, to string, count int, commits bool) {
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(bootstrap...), kgo.TransactionalID(group), kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.RequireStableFetchOffsets(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(err)
	defer session.Close()
	check(session.Begin())
	for copied := 0; copied < count; {
		fetches := session.PollFetches(ctx)
		check(fetches.Err())
		for _, r := range fetches.Records() {
			one := &kgo.Record{Topic: to, Partition: r.Partition, Value: append([]byte("copy of "), r.Value...)}
			check(session.ProduceSync(ctx, one).FirstErr())
			copied++
		}
	}
	committed, err := session.End(ctx, kgo.TransactionEndTry(commits))
	check(err)
	expect("whether the transaction was committed", committed, commits)
}
