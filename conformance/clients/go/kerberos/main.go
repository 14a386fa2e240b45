// Writes one record after a login by Kerberos, which both libraries implement without the system's GSSAPI.
//
//	kerberos sarama|franz-go ADDRESS USER REALM KEYTAB TOPIC VALUE
package main

import (
	"context"
	"log"
	"os"

	"github.com/IBM/sarama"
	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"
)

func main() {
	write := map[string]func(address, user, realm, keys, topic, value string) error{"sarama": withSarama, "franz-go": withFranz}
	words := os.Args
	if err := write[words[1]](words[2], words[3], words[4], words[5], words[6], words[7]); err != nil {
		log.Fatal(err)
	}
}

func withSarama(address, user, realm, keys, topic, value string) error {
	settings := sarama.NewConfig()
	settings.Producer.Return.Successes = true
	settings.Net.SASL.Enable = true
	settings.Net.SASL.Mechanism = sarama.SASLTypeGSSAPI
	settings.Net.SASL.GSSAPI = sarama.GSSAPIConfig{
		AuthType:           sarama.KRB5_KEYTAB_AUTH,
		KeyTabPath:         keys,
		KerberosConfigPath: os.Getenv("KRB5_CONFIG"),
		ServiceName:        "kafka",
		Username:           user,
		Realm:              realm,
	}
	producer, err := sarama.NewSyncProducer([]string{address}, settings)
	if err != nil {
		return err
	}
	defer producer.Close()
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)})
	return err
}

func withFranz(address, user, realm, keys, topic, value string) error {
	settings, err := config.Load(os.Getenv("KRB5_CONFIG"))
	if err != nil {
		return err
	}
	table, err := keytab.Load(keys)
	if err != nil {
		return err
	}
	login := kerberos.Auth{Client: client.NewWithKeytab(user, realm, table, settings), Service: "kafka"}
	producer, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.SASL(login.AsMechanismWithClose()))
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := producer.Ping(context.Background()); err != nil {
		return err
	}
	return producer.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr()
}
