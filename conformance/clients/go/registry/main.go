// franz-go's client of a schema registry: `write`, `read` and `tour` of ../../README.md.
package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"os"

	"github.com/bufbuild/protocompile"
	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

type order struct {
	ID   int    `avro:"id" json:"id"`
	Item string `avro:"item" json:"item"`
}

type task struct {
	Topic, Schema, Bytes string
	Type                 sr.SchemaType
	Value                order
}

var (
	ctx    = context.Background()
	header sr.ConfluentHeader
)

func main() {
	client := must(sr.NewClient(sr.URLs(os.Args[2])))
	verb := map[string]func(*sr.Client, task) any{"write": write, "read": read, "tour": tour}[os.Args[1]]
	var tasks []task
	check(json.NewDecoder(os.Stdin).Decode(&tasks))
	var results []any
	for _, each := range tasks {
		results = append(results, verb(client, each))
	}
	check(json.NewEncoder(os.Stdout).Encode(results))
}

func write(client *sr.Client, t task) any {
	stored := must(client.CreateSchema(ctx, t.Topic+"-value", sr.Schema{Schema: t.Schema, Type: t.Type}))
	var index []int
	data := must(json.Marshal(t.Value))
	switch t.Type {
	case sr.TypeAvro:
		data = must(avro.Marshal(avro.MustParse(stored.Schema.Schema), t.Value))
	case sr.TypeProtobuf:
		message := emptyMessage(client, stored.Schema, 0)
		check(protojson.Unmarshal(data, message))
		index, data = []int{0}, must(proto.Marshal(message))
	}
	return hex.EncodeToString(append(must(header.AppendEncode(nil, stored.ID, index)), data...))
}

func read(client *sr.Client, t task) any {
	id, data, err := header.DecodeID(must(hex.DecodeString(t.Bytes)))
	check(err)
	switch schema := must(client.SchemaByID(ctx, id)); schema.Type {
	case sr.TypeAvro:
		var value any
		check(avro.Unmarshal(avro.MustParse(schema.Schema), data, &value))
		return value
	case sr.TypeProtobuf:
		index, rest, err := header.DecodeIndex(data, 1)
		check(err)
		message := emptyMessage(client, schema, index[0])
		check(proto.Unmarshal(rest, message))
		data = must(protojson.Marshal(message))
	}
	return json.RawMessage(data)
}

// emptyMessage compiles the texts that the registry has printed.
func emptyMessage(client *sr.Client, schema sr.Schema, index int) *dynamicpb.Message {
	files := map[string]string{"main.proto": schema.Schema}
	for _, each := range schema.References {
		files[each.Name] = must(client.SchemaTextByVersion(ctx, each.Subject, each.Version))
	}
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)}}
	return dynamicpb.NewMessage(must(compiler.Compile(ctx, "main.proto"))[0].Messages().Get(index))
}

// tour takes a subject from its registration to its deletion, and reports what the library has understood.
func tour(client *sr.Client, t task) any {
	subject, schema, other := t.Topic, sr.Schema{Schema: `"int"`}, sr.Schema{Schema: `"string"`}
	id := must(client.CreateSchema(ctx, subject, schema)).ID
	_, refusal := client.CreateSchema(ctx, subject, other)
	told := map[string]any{
		"types":      len(must(client.SupportedTypes(ctx))),
		"refusal":    refusal.(*sr.ResponseError).ErrorCode,
		"found":      must(client.LookupSchema(ctx, subject, schema)).ID == id,
		"text":       must(client.SchemaTextByID(ctx, id)),
		"subjects":   must(client.SubjectsByID(ctx, id)),
		"referrers":  len(must(client.SchemaReferences(ctx, subject, 1))),
		"compatible": must(client.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), subject, -1, other)).Is,
	}
	check(client.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatFull}, subject)[0].Err)
	told["level"] = client.Compatibility(ctx, subject)[0].Level
	check(client.ResetCompatibility(ctx, subject)[0].Err)
	check(client.SetMode(sr.WithParams(ctx, sr.Force), sr.ModeImport, subject)[0].Err)
	told["mode"] = client.Mode(ctx, subject)[0].Mode
	told["imported"] = must(client.CreateSchemaWithIDAndVersion(ctx, subject, other, 500, 7)).ID
	check(client.ResetMode(ctx, subject)[0].Err)
	check(client.DeleteSchema(ctx, subject, 1, sr.SoftDelete))
	told["hidden"] = must(client.DeleteSubject(ctx, subject, sr.SoftDelete))
	told["removed"] = must(client.DeleteSubject(ctx, subject, sr.HardDelete))
	return told
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
