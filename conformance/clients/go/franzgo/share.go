package main

import (
	"context"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"milena/conformance/speech"
)

var acknowledgements = map[string]kgo.AckStatus{"accept": kgo.AckAccept, "release": kgo.AckRelease, "reject": kgo.AckReject}

// share is a member of a share group, which does with each record what its value says.
func share(told speech.Told) {
	failed := func(err error) {
		if err != nil {
			speech.Report(withError(speech.Fields{}, err))
		}
	}
	answered := kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
		for _, result := range results {
			failed(result.Err)
		}
	})
	worker := client(told, kgo.ShareGroup(told.Group), kgo.ConsumeTopics(told.Topics...), answered)
	working, leave := context.WithCancel(background)
	go func() {
		<-speech.Orders()
		leave()
	}()
	for fetches := worker.PollFetches(working); working.Err() == nil; fetches = worker.PollFetches(working) {
		fetches.EachError(func(_ string, _ int32, err error) { failed(err) })
		for _, record := range fetches.Records() {
			actions, count := strings.Split(string(record.Value), ","), int(record.DeliveryCount())
			action := actions[min(count, len(actions))-1]
			speech.Report(speech.Fields{"job": string(record.Key), "count": count, "did": action})
			if action == "hold" {
				<-working.Done()
				return
			}
			record.Ack(acknowledgements[action])
		}
		failed(worker.FlushAcks(background))
	}
	worker.Close()
	speech.Report(speech.Fields{"left": true})
}
