// What pages cannot do without a script: local times, themes, updates, progress, the live tail, copying, and saved searches.
// All HTML comes from the console, which has escaped it; texts from elsewhere are set as text.
"use strict";

const UPDATE_MS = 5000;
const TAIL_ROWS = 200;
const root = document.documentElement;
const one = (selector, within = document) => within.querySelector(selector);
const all = (selector, within = document) => [...within.querySelectorAll(selector)];
const made = (tag, properties) => Object.assign(document.createElement(tag), properties);

// Browsers may refuse their storage.
function stored(key) {
  try {
    return JSON.parse(localStorage.getItem(`milena:${key}`));
  } catch {
    return null;
  }
}

function store(key, value) {
  try {
    localStorage.setItem(`milena:${key}`, JSON.stringify(value));
  } catch {
    // It then lasts as long as the page.
  }
}

// Times are in UTC in pages and addresses, and local on the screen.
function local(date) {
  return new Date(date - date.getTimezoneOffset() * 60000).toISOString().slice(0, -1);
}

function enhance(within) {
  for (const time of all("time", within)) {
    const date = new Date(time.dateTime);
    if (!isNaN(date)) Object.assign(time, { textContent: local(date).replace("T", " "), title: time.dateTime });
  }
  // Browsers have a clipboard only for pages with TLS, or of this machine.
  for (const block of navigator.clipboard ? all("[data-copy]", within) : []) {
    block.prepend(made("button", { type: "button", className: "plain", ariaLabel: "Copy" }));
  }
  return within;
}

function parsed(html) {
  return enhance(made("template", { innerHTML: html }).content);
}

function forms() {
  for (const zone of all(".zone")) zone.textContent = `(${Intl.DateTimeFormat().resolvedOptions().timeZone})`;
  for (const input of all("[type=datetime-local]")) {
    if (input.defaultValue) input.value = local(new Date(`${input.defaultValue}Z`));
  }
  for (const input of all("[autocomplete=new-password]")) {
    const button = made("button", { type: "button", textContent: "Choose one, and show it" });
    const digits = () => [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0"));
    button.addEventListener("click", () => Object.assign(input, { type: "text", value: digits().join("") }).select());
    input.after(button);
  }
  one("#field-show")?.addEventListener("input", ({ target }) => (one("#columns").hidden = !target.value));
  for (const form of all("form")) {
    form.addEventListener("formdata", ({ formData }) => {
      for (const input of all("[type=datetime-local]", form)) {
        if (input.value) formData.set(input.name, new Date(input.value).toISOString());
      }
      for (const [name, value] of [...formData]) if (!value && form.method === "get") formData.delete(name);
    });
  }
}

function theme() {
  const button = one("#theme");
  const isDark = () => (root.dataset.theme ?? (matchMedia("(prefers-color-scheme: dark)").matches && "dark")) === "dark";
  const label = () => (button.textContent = isDark() ? "Light" : "Dark");
  button.addEventListener("click", () => {
    store("theme", (root.dataset.theme = isDark() ? "light" : "dark"));
    label();
  });
  label();
  button.hidden = false;
}

// Renews the parts of a page that have changed, except those that somebody is using.
function updates() {
  const [content, pause] = [one("[data-live]"), one("#pause")];
  if (!content) return;
  let isPaused = false;
  const label = (text) => (pause.textContent = text ?? (isPaused ? "Resume updates" : "Pause updates"));
  pause.hidden = false;
  pause.addEventListener("click", () => label(void (isPaused = !isPaused)));
  // A reload would cancel the navigation of a logout.
  one('form[action$="/logout"]')?.addEventListener("submit", () => (isPaused = true));
  const isUsed = (part) =>
    part.contains(document.activeElement) || part.matches("form, details[open]") || part.scrollLeft > 0;
  async function update() {
    if (!isPaused && !document.hidden && getSelection().isCollapsed) {
      const response = await fetch(location.href).catch(() => null);
      if (isPaused) return setTimeout(update, UPDATE_MS);
      if (response?.status === 401) return location.reload();
      const fresh = response && one("#content", parsed(await response.text().catch(() => "")));
      label(fresh ? undefined : "No connection: this page is out of date");
      const [before, after] = [[...content.children], [...(fresh?.children ?? [])]];
      const isAlike = before.length === after.length && before.every((part, at) => part.tagName === after[at].tagName);
      if (isAlike) before.forEach((part, at) => isUsed(part) || part.isEqualNode(after[at]) || part.replaceWith(after[at]));
      else if (fresh && !content.contains(document.activeElement)) content.replaceChildren(...after);
    }
    setTimeout(update, UPDATE_MS);
  }
  setTimeout(update, UPDATE_MS / 3);
}

// Follows a stream of events, with a button that stops it.
function follow(results, address, running, listeners) {
  const source = new EventSource(address);
  const state = made("span", { role: "status", textContent: running });
  const button = made("button", { type: "button", textContent: "Stop" });
  const bar = made("div", { className: "status" });
  bar.append(button, state);
  results.before(bar);
  const end = (text) => {
    source.close();
    if (document.activeElement === button) one("main").focus();
    button.remove();
    state.textContent = text;
  };
  button.addEventListener("click", () => end("Stopped."));
  source.addEventListener("error", () => end("The connection has closed, or too many searches are running. Reload the page."));
  source.addEventListener("end", ({ data }) => {
    end("Ended.");
    bar.after(parsed(JSON.parse(data)));
  });
  for (const [name, listener] of Object.entries(listeners)) {
    source.addEventListener(name, ({ data }) => listener(JSON.parse(data)));
  }
}

function streams() {
  const results = one("#results");
  if (results?.dataset.progress) {
    follow(results, results.dataset.progress, "Reading the topic…", {
      results(html) {
        // Rows that are still there stay as they are, so that an open one stays open.
        const fresh = parsed(html);
        const address = (row) => one("a", row)?.href;
        const key = (row) => `${address(row)} ${one(".badge", row)?.textContent}`;
        const shown = new Map(all(".records tbody tr", results).map((row) => [key(row), row]));
        const focused = document.activeElement;
        for (const row of all(".records tbody tr", fresh)) row.replaceWith(shown.get(key(row)) ?? row);
        results.replaceChildren(fresh);
        if (results.contains(focused)) focused.focus({ preventScroll: true });
      },
    });
  } else if (results?.dataset.tail) {
    const rows = one("tbody", results);
    follow(results, results.dataset.tail, "Live: new records appear at the top.", {
      rows(html) {
        rows.prepend(parsed(html));
        for (const row of [...rows.children].slice(TAIL_ROWS)) if (!one("details[open]", row)) row.remove();
      },
      unjudged: (html) => one("#unjudged").replaceChildren(parsed(html)),
      again: () => location.reload(),
      count: (count) => (one("#status").textContent = `New records: ${count}. The newest are shown.`),
    });
  }
}

function savedSearches() {
  const form = one("[data-saved]");
  if (!form) return;
  const key = `searches:${form.getAttribute("action")}`;
  let searches = new Map(stored(key) ?? []);
  function show() {
    const items = [...searches].map(([name, query]) => {
      const item = made("li");
      const remove = made("button", { type: "button", className: "plain", textContent: "×", ariaLabel: `Forget ${name}` });
      remove.addEventListener("click", () => keep(() => searches.delete(name)));
      item.append(made("a", { href: `?${query}`, textContent: name }), remove);
      return item;
    });
    one("#saved-list").replaceChildren(...items);
  }
  function keep(change) {
    searches = new Map(stored(key) ?? searches);
    change();
    store(key, [...searches]);
    show();
  }
  one("#save").addEventListener("click", () => {
    const query = new URLSearchParams(new FormData(form)).toString();
    keep(() => searches.set(one("#saved-name").value.trim() || query || "all", query));
  });
  show();
}

function controls() {
  const closeMenus = (except) => all(".menu[open]").forEach((menu) => menu.contains(except) || (menu.open = false));
  addEventListener("click", ({ target }) => {
    closeMenus(target);
    if (!target.matches("[data-copy] > button")) return;
    const { dataset, textContent } = target.parentElement;
    const tell = (text) => () => (target.ariaLabel = text);
    navigator.clipboard.writeText(dataset.copy || textContent).then(tell("Copied"), tell("Not copied"));
  });
  addEventListener("keydown", (event) => {
    if (event.key === "Escape") {
      event.target.closest(".menu")?.firstElementChild.focus();
      closeMenus(null);
    } else if (event.key === "/" && !event.target.matches("input, textarea, select") && one("[data-find]")) {
      event.preventDefault();
      one("[data-find]").focus();
    }
  });
}

if (stored("theme")) root.dataset.theme = stored("theme");
addEventListener("DOMContentLoaded", () => {
  for (const element of all("[data-needs-script]")) element.hidden = false;
  enhance(document);
  // On a phone, the cluster's navigation is one line that scrolls sideways.
  for (const link of all("header nav [aria-current]")) link.parentElement.scrollLeft = link.offsetLeft - innerWidth / 2;
  for (const begin of [forms, theme, updates, streams, savedSearches, controls]) begin();
});
