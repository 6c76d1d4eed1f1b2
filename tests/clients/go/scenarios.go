package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

const (
	topicAlreadyExists      = 36
	unknownTopicOrPartition = 3
	nonEmptyGroup           = 68
)

var codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

var scenarios = map[string]func(c client, name string, replicas int){
	"records":      records,
	"groups":       groups,
	"topics":       topics,
	"deletion":     deletion,
	"idempotence":  idempotence,
	"transactions": transactions,
	"copy":         exactlyOnceCopy,
	"outages":      outages,
	"login":        login,
	"steady":       steady,
}

// sample returns records with all that a record can have: no key, an empty key, no value, and several headers of one
// name.
func sample(count, partitions int) []record {
	var made []record
	for i := range count {
		r := record{partition: i % partitions, at: time.UnixMilli(1_700_000_000_000 + int64(i)),
			value: []byte(strings.Repeat(fmt.Sprintf("value %d ", i), i%50))}
		switch i % 4 {
		case 0:
			r.key = []byte{}
		case 1:
			r.key = fmt.Appendf(nil, "key \x00\xff %d", i)
		case 2:
			r.key, r.value = []byte("deleted"), nil
		}
		for n := range i % 4 {
			r.headers = append(r.headers, header{"name", fmt.Appendf(nil, "%d", n)})
		}
		made = append(made, r)
	}
	return made
}

func numbered(from, to, partitions int) []record {
	var made []record
	for i := from; i < to; i++ {
		made = append(made, record{partition: i % partitions, at: time.UnixMilli(1_700_000_000_000), value: fmt.Appendf(nil, "%d", i)})
	}
	return made
}

// withoutEmptyBytes returns the records as kafka-go reads them, which returns nil for empty bytes.
func withoutEmptyBytes(records []record) []record {
	var made []record
	for _, r := range records {
		if len(r.key) == 0 {
			r.key = nil
		}
		if len(r.value) == 0 {
			r.value = nil
		}
		made = append(made, r)
	}
	return made
}

func finish(c client, topic string, partitions int) {
	for partition := range partitions {
		c.write(topic, "none", []record{{partition: partition, at: time.UnixMilli(1_700_000_000_000), value: []byte(lastValue)}})
	}
}

func values(records []record) []string {
	found := []string{}
	for _, r := range records {
		found = append(found, string(r.value))
	}
	return found
}

func records(c client, name string, replicas int) {
	writeAndRead(c, name, replicas, c.write)
}

func idempotence(c client, name string, replicas int) {
	writeAndRead(c, name, replicas, c.(transactor).writeIdempotently)
}

func writeAndRead(c client, name string, replicas int, write func(topic, codec string, records []record)) {
	const partitions = 2
	exact := newFranz()
	for _, codec := range codecs {
		topic, sent := name+"-"+codec, sample(1000, partitions)
		create(c, topic, partitions, replicas, nil)
		write(topic, codec, sent[:300])
		write(topic, codec, sent[300:])
		finish(c, topic, partitions)
		expect("first offsets", c.offsets(topic, partitions, firstOffset), []int64{0, 0})
		expect("last offsets", c.offsets(topic, partitions, lastOffset), []int64{501, 501})
		for partition := range partitions {
			wanted := written(sent, partition)
			expectRecords(topic+" read by franz-go", exact.read(topic, partition, true), wanted)
			if _, blurs := c.(segment); blurs {
				wanted = withoutEmptyBytes(wanted)
			}
			expectRecords(topic, c.read(topic, partition, true), wanted)
		}
	}
}

// take returns the next records that the members get together.
func take(count int, members ...member) []record {
	var found []record
	until(fmt.Sprintf("the members get %d records", count), func() bool {
		for _, m := range members {
			for r, more := m.next(20 * time.Millisecond); more; r, more = m.next(20 * time.Millisecond) {
				found = append(found, r)
			}
		}
		return len(found) >= count
	})
	for _, m := range members {
		m.commit()
	}
	return found
}

func groups(c client, name string, replicas int) {
	const partitions = 4
	topic, group := name, name+"-readers"
	create(c, topic, partitions, replicas, nil)
	sent := 0
	step := func(what string, members ...member) {
		c.write(topic, "none", numbered(sent, sent+100, partitions))
		found := take(100, members...)
		expect(what, sorted(values(found)), sorted(values(numbered(sent, sent+100, partitions))))
		sent += 100
		each := int64(sent / partitions)
		expect(what+", committed offsets", c.committed(group, topic, partitions), []int64{each, each, each, each})
	}
	balanced := func(shares ...int) {
		until(fmt.Sprintf("the members have %v partitions", shares), func() bool {
			state, found := c.group(group)
			return state == "Stable" && slices.Equal(sorted(found), shares)
		})
	}
	first := c.join(group, topic)
	step("one member reads all", first)
	second := c.join(group, topic)
	balanced(2, 2)
	step("two members share the records", first, second)
	first.leave()
	balanced(4)
	step("the second member goes on alone", second)
	expect("an error for a group with members", errorCode(c.removeGroup(group)), nonEmptyGroup)
	second.leave()
	third := c.join(group, topic)
	step("a later member goes on from the committed offsets", third)
	third.leave()
	until("the group is empty", func() bool { state, _ := c.group(group); return state == "Empty" })
	expect("the group is listed", slices.Contains(c.groups(), group), true)
	check(c.removeGroup(group))
	expect("the removed group is listed", slices.Contains(c.groups(), group), false)
}

// login needs only the rights to write and read a topic that exists, and to join the group of that name.
func login(c client, _ string, _ int) {
	topic, sent := os.Getenv("LOGIN_TOPIC"), sample(200, 1)
	if _, triesForEver := c.(franz); triesForEver { // its producer does so with Apache Kafka too, and reports no failed login
		check(openFranz().Ping(ctx))
	}
	c.write(topic, "none", sent)
	reader := c.join(topic, topic)
	expect("records", values(take(len(sent), reader)), values(sent))
	reader.leave()
}

// create returns when every broker knows the topic. As with Apache Kafka, some learn of it only after the response.
func create(c client, topic string, partitions, replicas int, configs map[string]string) {
	check(c.create(topic, partitions, replicas, configs))
	for _, broker := range bootstrap {
		connection, err := kafka.DialContext(ctx, "tcp", broker)
		check(err)
		until("every broker knows the topic", func() bool {
			known, err := connection.ReadPartitions()
			return err == nil && slices.ContainsFunc(known, func(one kafka.Partition) bool { return one.Topic == topic })
		})
		check(connection.Close())
	}
}

func topics(c client, name string, replicas int) {
	create(c, name, 3, replicas, map[string]string{"retention.ms": "123456789"})
	expect("the topic", c.topics()[name], topicText(3, replicas, replicas))
	expect("retention.ms", c.config(name, "retention.ms"), "123456789")
	expect("cleanup.policy", c.config(name, "cleanup.policy"), "delete")
	expect("an error for a second topic of this name", errorCode(c.create(name, 3, replicas, nil)), topicAlreadyExists)
	check(c.remove(name))
	until("the topic is gone", func() bool { return c.topics()[name] == "" })
	expect("an error for a topic that is gone", errorCode(c.remove(name)), unknownTopicOrPartition)
}

func deletion(c client, name string, replicas int) {
	create(c, name, 1, replicas, nil)
	c.write(name, "none", numbered(0, 10, 1))
	c.(recordDeleter).deleteRecords(name, 0, 4)
	expect("first offset", c.offsets(name, 1, firstOffset), []int64{4})
	expect("last offset", c.offsets(name, 1, lastOffset), []int64{10})
	finish(c, name, 1)
	expect("records", values(c.read(name, 0, false)), []string{"4", "5", "6", "7", "8", "9"})
}

func transactions(c client, name string, replicas int) {
	create(c, name, 1, replicas, nil)
	writer := c.(transactor).transact(name)
	for number, commits := range []bool{true, false, true} {
		writer.begin()
		writer.write(name, numbered(10*number, 10*number+3, 1))
		start := int64(4 * number) // three records and a marker
		expect("last offset", c.offsets(name, 1, lastOffset), []int64{start + 3})
		expect("stable offset while a transaction is open", c.offsets(name, 1, stableOffset), []int64{start})
		writer.end(commits)
		until("the marker is written", func() bool { return c.offsets(name, 1, stableOffset)[0] == start+4 })
	}
	writer.begin()
	writer.write(name, numbered(30, 33, 1))
	successor := c.(transactor).transact(name) // aborts it
	successor.begin()
	successor.write(name, numbered(40, 43, 1))
	successor.end(true)
	other := c.(transactor).transact(name + "-other")
	other.begin()
	successor.begin()
	other.write(name, numbered(50, 51, 1))
	successor.write(name, numbered(60, 61, 1))
	other.write(name, numbered(51, 52, 1))
	successor.write(name, numbered(61, 62, 1))
	successor.end(false)
	other.write(name, numbered(52, 53, 1))
	other.end(true)
	successor.close()
	other.close()
	finish(c, name, 1)
	expect("committed records", values(c.read(name, 0, true)),
		[]string{"0", "1", "2", "20", "21", "22", "40", "41", "42", "50", "51", "52"})
	expect("all records", len(c.read(name, 0, false)), 20)
}

func exactlyOnceCopy(c client, name string, replicas int) {
	const partitions = 3
	from, to, group := name+"-from", name+"-to", name
	create(c, from, partitions, replicas, nil)
	create(c, to, partitions, replicas, nil)
	copier := c.(transactor)
	c.write(from, "none", numbered(0, 60, partitions))
	copier.copyOnce(group, from, to, 60, false)
	expect("offsets of an aborted transaction", c.committed(group, from, partitions), []int64{-1, -1, -1})
	copier.copyOnce(group, from, to, 60, true)
	until("the transaction's offsets are there", func() bool {
		return slices.Equal(c.committed(group, from, partitions), []int64{20, 20, 20})
	})
	c.write(from, "none", numbered(60, 90, partitions))
	copier.copyOnce(group, from, to, 30, true)
	finish(c, to, partitions)
	for partition := range partitions {
		var wanted []string
		for i := partition; i < 90; i += partitions {
			wanted = append(wanted, fmt.Sprintf("copy of %d", i))
		}
		expect("copied records", values(c.read(to, partition, true)), wanted)
		expect("copied records with aborted ones", len(c.read(to, partition, false)), 50)
	}
}

// outages writes and reads until its input ends. Meanwhile the test restarts the brokers. Transactions must neither lose
// nor duplicate records. Other producers and members of groups may duplicate them.
func outages(c client, name string, replicas int) {
	const partitions = 3
	create(c, name, partitions, replicas, nil)
	restarting.Store(true)
	over := make(chan error)
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		over <- err
	}()
	write := func(records []record) { c.write(name, "none", records) }
	copier, exactlyOnce := c.(transactor)
	if exactlyOnce {
		writer := copier.transact(name)
		defer writer.close()
		write = func(records []record) {
			writer.begin()
			writer.write(name, records)
			writer.end(true)
		}
	}
	reader, got, sent := c.join(name, name), map[string]bool{}, 0
	read := func() {
		for r, more := reader.next(20 * time.Millisecond); more; r, more = reader.next(20 * time.Millisecond) {
			got[string(r.value)] = true
		}
	}
	for ended := false; !ended; {
		write(numbered(sent, sent+30, partitions))
		if sent += 30; sent == 30 {
			fmt.Println("the first records are written")
		}
		read()
		select {
		case err := <-over:
			check(err)
			ended = true
		default:
		}
	}
	until("the group gets all records", func() bool { read(); return len(got) == sent })
	reader.leave()
	finish(c, name, partitions)
	for partition := range partitions {
		found, wanted := values(c.read(name, partition, true)), values(written(numbered(0, sent, partitions), partition))
		if !exactlyOnce {
			found, wanted = slices.Compact(sorted(found)), sorted(wanted)
		}
		expect("records", found, wanted)
	}
}
