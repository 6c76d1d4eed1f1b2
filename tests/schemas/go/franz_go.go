package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"
)

const latest, allVersions = -1, -2

var ctx = context.Background()

func with(params ...sr.Param) context.Context { return sr.WithParams(ctx, params...) }

func same[T any](got, wanted T) {
	if !reflect.DeepEqual(got, wanted) {
		_, _, line, _ := runtime.Caller(1)
		panic(fmt.Sprintf("line %d: got %+v, wanted %+v", line, got, wanted))
	}
}

// Returns the registry's error code, or 0 after a success.
func code(_ any, err error) int {
	if refusal, is := errors.AsType[*sr.ResponseError](err); is {
		return refusal.ErrorCode
	}
	check(err)
	return 0
}

// Each scenario begins with an order that references a price.
type registry struct {
	*sr.Client
	order, price sr.SubjectSchema
}

func play(job job) any {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(job.Authority)))
	r := registry{Client: must(sr.NewClient(sr.URLs(job.URL), sr.BasicAuth(job.User, job.Password), sr.DialTLSConfig(&tls.Config{RootCAs: roots})))}
	r.price = must(r.CreateSchema(ctx, job.Order.References[0].Subject, job.Price))
	r.order = must(r.CreateSchema(ctx, job.Topic+"-value", job.Order))
	same(r.order.Type, job.Order.Type)
	same(r.order.References, job.Order.References)
	same(must(r.LookupSchema(ctx, r.order.Subject, job.Order)), r.order)
	if job.Scenario == "serde" {
		return r.serde(job.Record)
	}
	map[string]func(){"queries": r.queries, "compatibility": r.compatibility, "modes": r.modes, "deletion": r.deletion, "contexts": r.contexts}[job.Scenario]()
	return nil
}

func (r registry) queries() {
	order, subject, only := r.order, r.order.Subject, []sr.SubjectSchema{r.order}
	same(slices.Sorted(slices.Values(must(r.SupportedTypes(ctx)))), []sr.SchemaType{sr.TypeAvro, sr.TypeProtobuf, sr.TypeJSON})
	same(must(r.RegisterSchema(ctx, subject, order.Schema, -1, -1)), order.ID)
	same(must(r.Subjects(with(sr.SubjectPrefix(subject)))), []string{subject})
	same(must(r.Subjects(with(sr.Offset(1), sr.Limit(1)))), must(r.Subjects(ctx))[1:2])
	same(must(r.SchemaByID(with(sr.Subject(subject), sr.FetchMaxID), order.ID)), order.Schema)
	same(must(r.SchemaByGUID(ctx, order.GUID)).Schema, order.Schema)
	same(must(r.SchemaIDsByGUID(ctx, order.GUID)), []sr.ContextID{{Context: ".", ID: order.ID}})
	same(must(r.SchemaTextByID(ctx, order.ID)), order.Schema.Schema)
	same(must(r.SubjectsByID(ctx, order.ID)), []string{subject})
	same(must(r.SchemaVersionsByID(ctx, order.ID)), []sr.SubjectVersion{{Subject: subject, Version: 1}})
	same(must(r.SubjectVersions(ctx, subject)), []int{1})
	same(must(r.SchemaByVersion(ctx, subject, latest)), order)
	same(must(r.SchemaTextByVersion(ctx, subject, 1)), order.Schema.Schema)
	same(must(r.AllSchemas(with(sr.SubjectPrefix(subject), sr.LatestOnly))), only)
	same(must(r.Schemas(ctx, subject)), only)
	same(must(r.SchemaReferences(ctx, r.price.Subject, 1)), only)
	same(must(r.SchemaUsagesByID(ctx, order.ID)), only)
	normalized := must(r.CreateSchema(with(sr.Normalize), "normalized-"+subject, order.Schema))
	same(must(r.LookupSchema(with(sr.Normalize), normalized.Subject, order.Schema)), normalized)
	same(code(r.SubjectVersions(ctx, "absent")), 40401)
	same(code(r.SchemaByVersion(ctx, subject, 2)), 40402)
	same(code(r.SchemaByID(ctx, 9999)), 40403)
	same(code(r.CreateSchema(ctx, subject, sr.Schema{Schema: "{", Type: order.Type})), 42201)
}

func (r registry) compatibility() {
	subject := r.order.Subject
	for _, version := range []int{1, latest, allVersions} {
		same(must(r.CheckCompatibility(ctx, subject, version, r.order.Schema)).Is, true)
		verdict := must(r.CheckCompatibility(with(sr.Verbose), subject, version, r.price.Schema))
		same(!verdict.Is && len(verdict.Messages) > 0, true)
	}
	for level := sr.CompatNone; level <= sr.CompatFullTransitive; level++ {
		same(r.SetCompatibility(ctx, sr.SetCompatibility{Level: level})[0], sr.CompatibilityResult{Level: level})
		same(r.Compatibility(with(sr.DefaultToGlobal), subject)[0].Level, level)
	}
	check(r.ResetCompatibility(ctx)[0].Err)
	same(r.Compatibility(ctx)[0].Level, sr.CompatBackward)

	metadata := &sr.SchemaMetadata{Properties: map[string]string{"owner": "shop"}}
	rules := &sr.SchemaRuleSet{DomainRules: []sr.SchemaRule{
		{Name: "positive", Kind: sr.SchemaRuleKindCondition, Mode: sr.SchemaRuleModeWrite, Type: "CEL", Expr: "message.cents > 0"}}}
	config := sr.SetCompatibility{Level: sr.CompatNone, Normalize: true, Group: "major", DefaultMetadata: metadata, DefaultRuleSet: rules}
	wanted := sr.CompatibilityResult{Subject: subject, Level: sr.CompatNone, Normalize: true, Group: "major", DefaultMetadata: metadata, DefaultRuleSet: rules}
	same(r.SetCompatibility(ctx, config, subject)[0], wanted)
	same(r.Compatibility(ctx, subject)[0], wanted)
	second := must(r.CreateSchema(ctx, subject, r.price.Schema))
	same(second.SchemaMetadata.Properties["owner"], "shop")
	same(second.SchemaRuleSet, rules)
	check(r.ResetCompatibility(ctx, subject)[0].Err)
	same(code(nil, r.Compatibility(ctx, subject)[0].Err), 40408)

	check(r.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone, Alias: subject}, "alias-"+subject)[0].Err)
	same(must(r.SchemaByVersion(ctx, "alias-"+subject, latest)).ID, second.ID)
}

func (r registry) modes() {
	subject, id := "imported-"+r.order.Subject, r.order.ID+1000
	same(r.SetMode(ctx, sr.ModeReadOnly)[0], sr.ModeResult{Mode: sr.ModeReadOnly})
	same(r.Mode(with(sr.DefaultToGlobal), subject)[0].Mode, sr.ModeReadOnly)
	same(code(r.CreateSchema(ctx, subject, r.price.Schema)), 42205)
	same(code(nil, r.SetMode(ctx, sr.ModeImport)[0].Err), 42205)
	check(r.SetMode(with(sr.Force), sr.ModeImport)[0].Err)
	check(r.SetMode(ctx, sr.ModeReadWrite)[0].Err)
	same(r.Mode(ctx)[0], sr.ModeResult{Mode: sr.ModeReadWrite})

	check(r.SetMode(ctx, sr.ModeImport, subject)[0].Err)
	schema := r.price.Schema
	schema.SchemaMetadata = &sr.SchemaMetadata{Properties: map[string]string{"origin": "elsewhere"}}
	imported := must(r.CreateSchemaWithIDAndVersion(ctx, subject, schema, id, 7))
	same([]int{imported.ID, imported.Version}, []int{id, 7})
	same(r.ResetMode(ctx, subject)[0], sr.ModeResult{Subject: subject, Mode: sr.ModeImport})
	same(code(nil, r.Mode(ctx, subject)[0].Err), 40409)
}

func (r registry) deletion() {
	subject := r.order.Subject
	same(code(r.DeleteSubject(ctx, r.price.Subject, sr.SoftDelete)), 42206)
	same(code(nil, r.DeleteSchema(ctx, subject, 1, sr.HardDelete)), 40407)
	check(r.DeleteSchema(ctx, subject, latest, sr.SoftDelete))
	same(code(r.SubjectVersions(ctx, subject)), 40401)
	same(must(r.Subjects(with(sr.DeletedOnly))), []string{subject})
	same(must(r.Schemas(with(sr.ShowDeleted), subject)), []sr.SubjectSchema{r.order})
	same(must(r.SchemaByID(ctx, r.order.ID)), r.order.Schema)
	check(r.DeleteSchema(ctx, subject, 1, sr.HardDelete))
	same(code(r.SchemaByID(ctx, r.order.ID)), 40403)
	same(must(r.DeleteSubject(ctx, r.price.Subject, sr.SoftDelete)), []int{1})
	same(must(r.DeleteSubject(ctx, r.price.Subject, sr.HardDelete)), []int{1})
	same(must(r.Subjects(with(sr.ShowDeleted))), []string{})
}

func (r registry) contexts() {
	name := "." + r.order.Type.String()
	inside := sr.InContext(ctx, name)
	price := must(r.CreateSchema(inside, "price", r.price.Schema))
	same(price.ID, 1)
	same(must(r.SchemaByID(inside, 1)), r.price.Schema)
	same(must(r.Subjects(inside)), []string{":" + name + ":price"})
	same(must(r.Contexts(ctx)), []string{".", name})
	same(must(r.Contexts(with(sr.ContextPrefix(name)))), []string{name})
	check(r.SetCompatibility(inside, sr.SetCompatibility{Level: sr.CompatFull})[0].Err)
	same(r.Compatibility(inside)[0].Level, sr.CompatFull)
	same(r.Compatibility(ctx)[0].Level, sr.CompatBackward)
	check(r.ResetCompatibility(inside)[0].Err)
	same(code(nil, r.DeleteContext(ctx, name)), 42211)
	must(r.DeleteSubject(inside, "price", sr.SoftDelete))
	must(r.DeleteSubject(inside, "price", sr.HardDelete))
	check(r.DeleteContext(ctx, name))
	same(must(r.Contexts(ctx)), []string{"."})
}

// A Serde handles the ID and the message index, and leaves the payload to the application.
func (r registry) serde(given record) record {
	options := []sr.EncodingOpt{
		sr.EncodeFn(func(payload any) ([]byte, error) { return payload.([]byte), nil }),
		sr.DecodeFn(func(payload []byte, into any) error { *into.(*[]byte) = payload; return nil }),
	}
	if r.order.Type == sr.TypeProtobuf {
		options = append(options, sr.Index(1))
	}
	var payload []byte
	serde := sr.NewSerde()
	serde.Register(r.order.ID, payload, options...)
	check(serde.Decode(given.Value, &payload))
	return record{Value: must(serde.Encode(payload))}
}
