// The SDK for JavaScript; see ../README.md.
import { createInterface } from "node:readline";
import { CloudEvent, HTTP, Kafka } from "cloudevents";

// The SDK leaves it to its caller whether a body is text.
const content = (bytes, type) => (/json|^text/.test(type) ? bytes.toString() : bytes);
const base64 = (data) => Buffer.from(typeof data === "string" || ArrayBuffer.isView(data) ? data : JSON.stringify(data)).toString("base64");

function write(binding, mode, attributes, bytes) {
  const data = attributes.datacontenttype.endsWith("json") ? JSON.parse(bytes) : content(bytes, attributes.datacontenttype);
  const { headers, body } = binding[mode](new CloudEvent({ ...attributes, data }));
  return { headers, body: base64(body) };
}

function read(binding, headers, bytes) {
  const body = content(bytes, headers["content-type"]);
  const [{ data, data_base64, ...attributes }] = [binding.toEvent({ headers, body, value: body })].flat();
  return { headers: attributes, body: base64(data) };
}

for await (const line of createInterface({ input: process.stdin })) {
  const { binding, mode, headers, body } = JSON.parse(line);
  const [chosen, bytes] = [{ http: HTTP, kafka: Kafka }[binding], Buffer.from(body, "base64")];
  console.log(JSON.stringify(mode === "read" ? read(chosen, headers, bytes) : write(chosen, mode, headers, bytes)));
}
