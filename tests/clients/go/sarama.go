package main

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"
)

// ibm is github.com/IBM/sarama, which speaks the protocol of the Kafka version that it is configured for.
type ibm struct {
	version sarama.KafkaVersion
	admin   sarama.ClusterAdmin
}

func newSarama(version sarama.KafkaVersion) ibm {
	s := ibm{version: version}
	var err error
	s.admin, err = sarama.NewClusterAdmin(bootstrap, s.settings())
	check(err)
	return s
}

func (s ibm) settings() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = s.version
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 100 // the default of 3 ends before another broker leads a partition
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	addSaramaLogin(config)
	return config
}

func (s ibm) create(topic string, partitions, replicas int, configs map[string]string) error {
	detail := &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: int16(replicas), ConfigEntries: map[string]*string{}}
	for name, value := range configs {
		detail.ConfigEntries[name] = &value
	}
	return s.admin.CreateTopic(topic, detail, false)
}

func (s ibm) remove(topic string) error { return s.admin.DeleteTopic(topic) }

func (s ibm) topics() map[string]string {
	listed, err := s.admin.ListTopics()
	check(err)
	names, found := []string{}, map[string]string{}
	for name := range listed {
		names = append(names, name)
	}
	if len(names) == 0 {
		return found
	}
	described, err := s.admin.DescribeTopics(names)
	check(err)
	for _, topic := range described {
		if topic.Err == sarama.ErrNoError { // otherwise it was deleted in the meantime
			first := topic.Partitions[0]
			found[topic.Name] = topicText(len(topic.Partitions), len(first.Replicas), len(first.Isr))
		}
	}
	return found
}

func (s ibm) config(topic, name string) string {
	entries, err := s.admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{name}})
	check(err)
	expect("the number of described configurations", len(entries), 1)
	return entries[0].Value
}

func (s ibm) deleteRecords(topic string, partition int, before int64) {
	check(s.admin.DeleteRecords(topic, map[int32]int64{int32(partition): before}))
}

func (s ibm) write(topic, codec string, records []record) {
	s.writeBy(s.settings(), topic, codec, records)
}

func (s ibm) writeIdempotently(topic, codec string, records []record) {
	s.writeBy(idempotent(s.settings()), topic, codec, records)
}

func idempotent(config *sarama.Config) *sarama.Config {
	config.Producer.Idempotent = true
	config.Net.MaxOpenRequests = 1 // the library demands it
	return config
}

func (s ibm) writeBy(config *sarama.Config, topic, codec string, records []record) {
	check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	check(err)
	checkSent(producer.SendMessages(toSarama(topic, records)))
	check(producer.Close())
}

// checkSent shows the reason for the first record, which the error of all leaves out.
func checkSent(err error) {
	var each sarama.ProducerErrors
	if errors.As(err, &each) {
		err = each[0].Err
	}
	check(err)
}

func toSarama(topic string, records []record) []*sarama.ProducerMessage {
	var made []*sarama.ProducerMessage
	for _, r := range records {
		one := &sarama.ProducerMessage{Topic: topic, Partition: int32(r.partition), Timestamp: r.at}
		if r.key != nil {
			one.Key = sarama.ByteEncoder(r.key)
		}
		if r.value != nil {
			one.Value = sarama.ByteEncoder(r.value)
		}
		for _, h := range r.headers {
			one.Headers = append(one.Headers, sarama.RecordHeader{Key: []byte(h.name), Value: h.value})
		}
		made = append(made, one)
	}
	return made
}

func fromSarama(m *sarama.ConsumerMessage) record {
	made := record{partition: int(m.Partition), offset: m.Offset, at: m.Timestamp, key: m.Key, value: m.Value}
	for _, h := range m.Headers {
		made.headers = append(made.headers, header{string(h.Key), h.Value})
	}
	return made
}

func (s ibm) read(topic string, partition int, committed bool) []record {
	config := s.settings()
	if !committed {
		config.Consumer.IsolationLevel = sarama.ReadUncommitted
	}
	consumer, err := sarama.NewConsumer(bootstrap, config)
	check(err)
	messages, err := consumer.ConsumePartition(topic, int32(partition), sarama.OffsetOldest)
	check(err)
	var found []record
	for {
		select {
		case m := <-messages.Messages():
			if string(m.Value) == lastValue {
				check(messages.Close())
				check(consumer.Close())
				return found
			}
			found = append(found, fromSarama(m))
		case <-ctx.Done():
			fail("%s: only %d records came", topic, len(found))
		}
	}
}

// delivered is a message with the session that it came in.
type delivered struct {
	*sarama.ConsumerMessage
	session sarama.ConsumerGroupSession
}

type saramaMember struct {
	group   sarama.ConsumerGroup
	ended   chan struct{}
	inbox   chan delivered
	session sarama.ConsumerGroupSession // of the last message
}

func (s ibm) join(group, topic string) member { return s.joined(group, topic) }

func (s ibm) joined(group, topic string) *saramaMember {
	opened, err := sarama.NewConsumerGroup(bootstrap, group, s.settings())
	check(err)
	m := &saramaMember{group: opened, ended: make(chan struct{}), inbox: make(chan delivered)}
	go func() {
		defer close(m.ended)
		for { // one turn for each assignment
			if err := opened.Consume(context.Background(), []string{topic}, m); errors.Is(err, sarama.ErrClosedConsumerGroup) {
				return
			} else {
				tolerate(err)
			}
		}
	}()
	return m
}

func (m *saramaMember) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (m *saramaMember) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m *saramaMember) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		select {
		case m.inbox <- delivered{message, session}:
		case <-session.Context().Done():
			return nil
		}
	}
	return nil
}

func (m *saramaMember) take(wait time.Duration) *sarama.ConsumerMessage {
	select {
	case one := <-m.inbox:
		m.session = one.session
		m.session.MarkMessage(one.ConsumerMessage, "")
		return one.ConsumerMessage
	case <-time.After(wait):
		return nil
	}
}

func (m *saramaMember) next(wait time.Duration) (record, bool) {
	if message := m.take(wait); message != nil {
		return fromSarama(message), true
	}
	return record{}, false
}

func (m *saramaMember) commit() { m.session.Commit() }

func (m *saramaMember) leave() {
	// sarama sends LeaveGroup once, to the coordinator that it knows, which may just have moved to a restarted broker.
	if err := m.group.Close(); errors.Is(err, sarama.ErrNotCoordinatorForConsumer) {
		tolerate(err)
	} else {
		check(err)
	}
	<-m.ended
}

func (s ibm) groups() []string {
	listed, err := s.admin.ListConsumerGroups()
	check(err)
	var found []string
	for group := range listed {
		found = append(found, group)
	}
	return found
}

func (s ibm) group(group string) (state string, partitions []int) {
	described, err := s.admin.DescribeConsumerGroups([]string{group})
	check(err)
	expect("the error of a described group", described[0].ErrorCode, 0)
	for _, one := range described[0].Members {
		assigned, err := one.GetMemberAssignment()
		check(err)
		count := 0
		if assigned != nil { // it is there once the group is stable
			for _, list := range assigned.Topics {
				count += len(list)
			}
		}
		partitions = append(partitions, count)
	}
	return described[0].State, partitions
}

func (s ibm) committed(group, topic string, partitions int) []int64 {
	var asked []int32
	for partition := range partitions {
		asked = append(asked, int32(partition))
	}
	fetched, err := s.admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: asked})
	check(err)
	found := make([]int64, partitions)
	for partition := range found {
		found[partition] = fetched.GetBlock(topic, int32(partition)).Offset
	}
	return found
}

func (s ibm) removeGroup(group string) error { return s.admin.DeleteConsumerGroup(group) }

type saramaTransaction struct{ sarama.SyncProducer }

func (s ibm) transact(id string) transaction { return s.transactional(id) }

func (s ibm) transactional(id string) saramaTransaction {
	config := idempotent(s.settings())
	config.Producer.Transaction.ID = id
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	check(err)
	return saramaTransaction{producer}
}

func (t saramaTransaction) begin() { check(t.BeginTxn()) }
func (t saramaTransaction) close() { check(t.Close()) }

func (t saramaTransaction) write(topic string, records []record) {
	checkSent(t.SendMessages(toSarama(topic, records)))
}

func (t saramaTransaction) end(commits bool) {
	if commits {
		check(t.CommitTxn())
	} else {
		check(t.AbortTxn())
	}
}

func (s ibm) copyOnce(group, from, to string, count int, commits bool) {
	reader, writer := s.joined(group, from), s.transactional(group)
	writer.begin()
	for copied := 0; copied < count; {
		message := reader.take(time.Second)
		if message == nil {
			check(ctx.Err())
			continue
		}
		one := record{partition: int(message.Partition), at: message.Timestamp, value: append([]byte("copy of "), message.Value...)}
		writer.write(to, []record{one})
		check(writer.addOffset(message, reader.session, group))
		copied++
	}
	writer.end(commits)
	writer.close()
	reader.leave()
}
