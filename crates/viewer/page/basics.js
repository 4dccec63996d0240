// What all parts of the page use.

const by = (id) => document.getElementById(id);

function element(name, text = "", classes = "") {
  const made = document.createElement(name);
  made.textContent = text;
  made.className = classes;
  return made;
}

// Makes a change that can remove the focused control of a box. The control with the same key, or else in the same position, gets the focus.
function keepingFocus(box, change) {
  const old = document.activeElement, controls = () => [...box.querySelectorAll("button, summary")];
  const at = box.contains(old) ? controls().indexOf(old) : -1;
  change();
  if (at < 0 || old.isConnected) return;
  const now = controls(), same = old.dataset.key && now.find((one) => one.dataset.key === old.dataset.key);
  (same || now[at] || now.at(-1))?.focus({ preventScroll: true });
}

function button(text, action, classes = "") {
  const made = element("button", text, classes);
  made.onclick = () => keepingFocus(made.closest("section") ?? document.body, action);
  return made;
}

function table(rows) {
  const made = document.createElement("table");
  made.append(...rows.map((cells) => {
    const row = document.createElement("tr");
    row.append(...cells);
    return row;
  }));
  return made;
}

function seconds(micros) {
  return (micros / 1e6).toFixed(micros % 1000 ? 6 : 3) + " s";
}

function sentence(text) {
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");
}

// The first `most` records of a list, and any later one that sets metadata.version, because it decides which releases can start.
function leadingRecords(records, most) {
  return records.filter((text, at) => at < most || text.startsWith("metadata.version"));
}

// A function of a run that computes its result once for each run.
function remembered(compute) {
  const results = new WeakMap();
  return (run) => {
    if (!results.has(run)) results.set(run, compute(run));
    return results.get(run);
  };
}

// The bytes of a base64 text.
function bytesOf(text) {
  if (Uint8Array.fromBase64) return Uint8Array.fromBase64(text);
  const letters = atob(text), bytes = new Uint8Array(letters.length);
  for (let at = 0; at < letters.length; at++) bytes[at] = letters.charCodeAt(at);
  return bytes;
}

// A stream through a (de)compressor, as a response: its methods read text, JSON or bytes.
function through(bytes, converter) {
  return new Response(new Response(bytes).body.pipeThrough(converter));
}
