package main

import (
	"encoding/json"
	"os"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// The serializers for Avro and JSON Schema derive their schemas from these types.
type (
	Price struct {
		Currency string `avro:"currency" json:"currency"`
		Cents    int32  `avro:"cents" json:"cents"`
	}
	Order struct {
		Item   string            `avro:"item" json:"item"`
		Count  int32             `avro:"count" json:"count"`
		Price  Price             `avro:"price" json:"price"`
		Labels map[string]string `avro:"labels" json:"labels"`
	}
)

func newProtobufOrder() proto.Message {
	var files descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(must(os.ReadFile(os.Args[1])), &files))
	found := must(must(protodesc.NewFiles(&files)).FindDescriptorByName("shop.Order"))
	return dynamicpb.NewMessage(found.(protoreflect.MessageDescriptor))
}

func connect(job job) schemaregistry.Client {
	config := schemaregistry.NewConfigWithBasicAuthentication(job.URL, job.User, job.Password)
	config.SslCaLocation = job.Authority
	return must(schemaregistry.NewClient(config))
}

func write(job job) record {
	client, config := connect(job), *serde.NewSerializerConfig()
	config.AutoRegisterSchemas, config.UseLatestVersion, config.NormalizeSchemas = job.Register, job.Latest, job.Normalize
	if job.ID != nil {
		config.UseSchemaID = *job.ID
	}
	var serializer serde.Serializer
	var base *serde.BaseSerializer
	var message any = &Order{}
	check(json.Unmarshal(job.Message, message))
	switch job.Format {
	case "AVRO":
		one := must(avrov2.NewSerializer(client, serde.ValueSerde, &avrov2.SerializerConfig{SerializerConfig: config}))
		serializer, base = one, &one.BaseSerializer
	case "JSON":
		one := must(jsonschema.NewSerializer(client, serde.ValueSerde, &jsonschema.SerializerConfig{SerializerConfig: config, EnableValidation: true}))
		serializer, base = one, &one.BaseSerializer
	default:
		one := must(protobuf.NewSerializer(client, serde.ValueSerde, &protobuf.SerializerConfig{SerializerConfig: config}))
		order := newProtobufOrder()
		check(protojson.Unmarshal(job.Message, order))
		serializer, base, message = one, &one.BaseSerializer, order
	}
	if !job.InHeader {
		return record{Value: must(serializer.Serialize(job.Topic, message))}
	}
	base.SchemaIDSerializer = serde.HeaderSchemaIDSerializer
	headers, value, err := serializer.SerializeWithHeaders(job.Topic, message)
	check(err)
	return record{value, headers[0].Value}
}

func read(job job) any {
	client, config := connect(job), serde.DeserializerConfig{UseLatestVersion: job.Latest}
	var headers []kafka.Header
	if len(job.Record.Header) > 0 {
		headers = []kafka.Header{{Key: "__value_schema_id", Value: job.Record.Header}}
	}
	into := func(message any, deserializer serde.Deserializer) {
		check(deserializer.DeserializeWithHeadersInto(job.Topic, headers, job.Record.Value, message))
	}
	var fields map[string]any
	switch job.Format {
	case "AVRO":
		into(&fields, must(avrov2.NewDeserializer(client, serde.ValueSerde, &avrov2.DeserializerConfig{DeserializerConfig: config})))
	case "JSON":
		into(&fields, must(jsonschema.NewDeserializer(client, serde.ValueSerde, &jsonschema.DeserializerConfig{DeserializerConfig: config, EnableValidation: true})))
	default:
		order := newProtobufOrder()
		into(order, must(protobuf.NewDeserializer(client, serde.ValueSerde, &protobuf.DeserializerConfig{DeserializerConfig: config})))
		check(json.Unmarshal(must(protojson.Marshal(order)), &fields))
	}
	return fields
}
