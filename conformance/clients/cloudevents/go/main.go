// The SDK for Go; see ../README.md.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/IBM/sarama"
	kafka "github.com/cloudevents/sdk-go/protocol/kafka_sarama/v2"
	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/binding/spec"
	"github.com/cloudevents/sdk-go/v2/event"
	web "github.com/cloudevents/sdk-go/v2/protocol/http"
	"github.com/cloudevents/sdk-go/v2/types"
)

type message struct {
	Headers map[string]string `json:"headers"`
	Body    []byte            `json:"body"`
}

type job struct {
	Binding, Mode string
	message
}

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var next job
		check(input.Decode(&next))
		answer := write
		if next.Mode == "read" {
			answer = read
		}
		check(json.NewEncoder(os.Stdout).Encode(answer(next)))
	}
}

func write(given job) message {
	made, headers := event.New(), map[string]string{}
	for name, value := range given.Headers {
		check(spec.V1.SetAttribute(made.Context, name, value))
	}
	// As bytes, any data becomes data_base64 in the structured mode.
	check(made.SetData(made.DataContentType(), given.Body))
	mode := binding.WithForceStructured(context.Background())
	if given.Mode == "binary" {
		mode = binding.WithForceBinary(context.Background())
	}
	if given.Binding == "kafka" {
		var record sarama.ProducerMessage
		check(kafka.WriteProducerMessage(mode, binding.ToMessage(&made), &record))
		for _, header := range record.Headers {
			headers[string(header.Key)] = string(header.Value)
		}
		return message{headers, must(record.Value.Encode())}
	}
	request := must(web.NewHTTPRequestFromEvent(mode, "/", made))
	if given.Mode == "batch" {
		request = must(web.NewHTTPRequestFromEvents(mode, "/", []event.Event{made}))
	}
	for name := range request.Header {
		headers[strings.ToLower(name)] = request.Header.Get(name)
	}
	return message{headers, must(io.ReadAll(request.Body))}
}

func read(given job) message {
	found, attributes := parse(given), map[string]string{}
	check(found.Validate())
	for _, attribute := range spec.V1.Attributes() {
		if value := attribute.Get(found.Context); !types.IsZero(value) {
			attributes[attribute.Name()] = must(types.Format(value))
		}
	}
	for name, value := range found.Extensions() {
		// The SDK adds the place of a record.
		if !strings.HasPrefix(name, "kafka") {
			attributes[name] = must(types.Format(value))
		}
	}
	return message{attributes, found.Data()}
}

func parse(given job) *event.Event {
	request := must(http.NewRequest("POST", "/", bytes.NewReader(given.Body)))
	record := sarama.ConsumerMessage{Value: given.Body}
	for name, value := range given.Headers {
		request.Header.Set(name, value)
		record.Headers = append(record.Headers, &sarama.RecordHeader{Key: []byte(name), Value: []byte(value)})
	}
	switch {
	case given.Binding == "kafka":
		return must(binding.ToEvent(context.Background(), kafka.NewMessageFromConsumerMessage(&record)))
	case web.IsHTTPBatch(request.Header):
		return &must(web.NewEventsFromHTTPRequest(request))[0]
	default:
		return must(web.NewEventFromHTTPRequest(request))
	}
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
