// Follows a topic with npm's EventSource, and prints a line for each connection and each record: program.js COUNT URL...
// Each connection goes to the next URL, as behind a load balancer. The library alone remembers where to continue.
const { EventSource } = require("eventsource");

const [count, ...urls] = process.argv.slice(2);
let [connections, records] = [0, 0];
const source = new EventSource(urls[0], { fetch: (_, options) => fetch(urls[connections++ % urls.length], options) });
source.addEventListener("start", () => console.log("start"));
source.addEventListener("gap", (event) => console.log(event.data));
source.onmessage = (event) => {
  console.log(JSON.parse(event.data).value);
  if (++records === Number(count)) source.close();
};
// The library's timer for the next connection need not keep Node.js running.
const alive = setInterval(() => source.readyState === EventSource.CLOSED && clearInterval(alive), 100);
