// The registry clients of Confluent and of KafkaJS: `write` and `read` of ../README.md. The first argument names the library.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const [library, verb, url] = process.argv.slice(2);

function confluent() {
  const serdes = require("@confluentinc/schemaregistry");
  const client = new serdes.SchemaRegistryClient({ baseURLs: [url] });
  const names = { AVRO: "Avro", JSON: "Json", PROTOBUF: "Protobuf" };
  const serde = (type, role, config) => new serdes[names[type] + role](client, serdes.SerdeType.VALUE, config);
  return {
    async write({ topic, type, schema, value }) {
      const id = await client.register(`${topic}-value`, { schemaType: type, schema });
      const serializer = serde(type, "Serializer", { useLatestVersion: true });
      if (type !== "PROTOBUF") return serializer.serialize(topic, value);
      // The registry's descriptor takes the place of generated code.
      const info = await client.getBySubjectAndId(`${topic}-value`, id, "serialized");
      const [order] = require("@bufbuild/protobuf/codegenv1").fileDesc(info.schema).messages;
      serializer.registry.add(order);
      return serializer.serialize(topic, require("@bufbuild/protobuf").create(order, value));
    },
    read: ({ topic, type }, bytes) => serde(type, "Deserializer", {}).deserialize(topic, bytes),
  };
}

function kafkajs() {
  const { SchemaRegistry } = require("@kafkajs/confluent-schema-registry");
  const registry = new SchemaRegistry({ host: url });
  return {
    async write({ topic, type, schema, value }) {
      const { id } = await registry.register({ type, schema }, { subject: `${topic}-value` });
      return registry.encode(id, value);
    },
    read: (_, bytes) => registry.decode(bytes),
  };
}

const client = { confluent, kafkajs }[library]();
const results = [];
for (const task of JSON.parse(readFileSync(0, "utf8"))) {
  if (verb === "write") {
    results.push((await client.write(task)).toString("hex"));
  } else {
    const { $typeName, ...value } = await client.read(task, Buffer.from(task.bytes, "hex"));
    results.push(value);
  }
}
console.log(JSON.stringify(results));
