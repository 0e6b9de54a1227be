"use strict";
// Shows the frames that the simulator records, one for every 250 ms of virtual time. The simulation runs only
// as far as this page asks, and rewinding just shows an earlier frame. Head office has the number 0.

const FRAME_MS = 250, EVENTS_SHOWN = 80, LABELS_PX = 96, LAST_FRAME = 1e9;
const MODES = {
  connected: "Connected", partial: "No quorum", offline: "Offline, selling", stopped: "Stopped", down: "Not running", frozen: "Frozen",
};
const MESSAGES = {
  Control: ["Heartbeats and requests", "down"], Append: ["Raft log", "leader"], Replication: ["Journals", "connected"],
  Snapshot: ["Snapshots", "offline"], Join: ["Joining", "partial"], ToHeadOffice: ["Head office", "wan"], ToStore: ["Head office", "wan"],
};
const ACTIONS = {
  store: { "Split the network": "split", "Isolate all": "isolate-all", "Cut all power": "power-cut-all" },
  office: { "Cut the line": "wan-down", "Crash": "hq-crash", "Slow down": "hq-slow" },
  lane: { "Isolate": "isolate", "Kill": "crash", "Freeze": "freeze", "Cut power": "power-cut", "Shut down": "restart", "Fill the disk": "disk-full" },
  link: { "Cut the cable": "split", "Slow down": "slow-link", "Lose packets": "lossy-link" },
};
const FAULTS = {
  "split": "Cable cut", "isolate": "Isolated from its peers", "isolate-all": "All lanes are isolated", "crash": "Killed", "freeze": "Frozen",
  "restart": "Shut down", "wan-down": "The line to head office is cut", "hq-crash": "Head office has crashed", "hq-slow": "Head office is slow",
};
const ROUTER = [716, 240], OFFICE = [872, 240];

let frames = [], cursor = 0, session = null, selected = [], places = new Map(), dots = [];
let isPlaying = false, goal = null, playedMs = 0, queue = Promise.resolve(), pending = 0;

const $ = (id) => document.getElementById(id);
const theme = getComputedStyle(document.documentElement), colors = {};
const color = (name) => colors[name] ??= theme.getPropertyValue("--" + name);
const seconds = (ms) => (ms / 1000).toFixed(2) + " s";
const words = (kind) => kind[0].toUpperCase() + kind.slice(1).replaceAll("-", " ");
const plural = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;
const hasFault = (frame, ...kinds) => frame.faults.some((fault) => kinds.includes(fault.kind));
const exceptions = (frame) => Math.max(0, ...frame.lanes.map((lane) => lane.exceptions ?? 0));
const isOpen = (frame) => frame.opened_ms !== null && frame.at_ms < frame.opened_ms + session.selling_ms;
const hasEnded = () => (session.report || session.is_done) && frames.length >= session.recorded;

function html(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function svg(tag, attributes, ...children) {
  const made = document.createElementNS($("map").namespaceURI, tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...children);
  return made;
}

// Rebuilds an element only if `key` has changed, so that its controls keep their focus during playback.
function fill(id, key, build) {
  const text = JSON.stringify(key);
  if ($(id).shownKey !== text) $(id).replaceChildren(...build());
  $(id).shownKey = text;
}

// Talking to the simulator

// Runs tasks one at a time, so that an action always applies to the frame on screen.
function enqueue(task) {
  pending++;
  queue = queue.then(task).catch((error) => {
    pause();
    $("notice").textContent = error instanceof TypeError ? "The simulator has stopped. Start it again and reload this page." : error.message;
  }).then(() => {
    if (--pending === 0) delete document.body.dataset.waiting;
    if (frames.length) draw();
  });
}

function act(task) {
  document.body.dataset.waiting = $("notice").textContent = "";
  enqueue(task);
}

async function send(command, known) {
  const response = await fetch("command", { method: "POST", body: JSON.stringify(command) });
  if (!response.ok) throw new Error(await response.text());
  const reply = await response.json();
  // Another page has changed the run.
  if (session && reply.status.revision !== session.revision + (command.advance ? 0 : 1)) location.reload();
  session = reply.status;
  frames.splice(known, Infinity, ...reply.frames);
}

const advance = (wanted) => send({ advance: { known: frames.length, wanted } }, frames.length);

async function goTo(index) {
  while (index >= frames.length && !hasEnded()) {
    await advance(index + 1);
    if (session.simulated < session.recorded) $("phase").textContent = `Replaying the past: ${Math.floor(100 * session.simulated / session.recorded)}%`;
  }
  cursor = Math.max(0, Math.min(index, frames.length - 1));
}

function edit(name, details) {
  act(async () => {
    await send({ [name]: { frame: cursor, ...details } }, cursor + 1);
    await goTo(cursor + 1);
  });
}

function inject(kind) {
  const [a, b] = selected, target = b ? { links: [`${a}>${b}`, `${b}>${a}`] } : a ? { lane: a } : {};
  edit("inject", { fault: { kind, duration: $("lasts").value, ...target } });
}

function pause() { isPlaying = false; goal = null; }
function step(by) { pause(); act(() => goTo(cursor + by)); }

// Goes to a time. If it has not been simulated yet, the view follows the simulation until it gets there.
function seek(ms) {
  const index = frames.findIndex((frame) => frame.at_ms >= ms);
  pause();
  if (index >= 0) act(() => goTo(index));
  else goal = Math.min(LAST_FRAME, frames.length - 1 + Math.ceil((ms - frames.at(-1).at_ms) / FRAME_MS));
}

function tick(elapsedMs) {
  if (isPlaying) {
    playedMs = Math.min(playedMs + elapsedMs * $("speed").value, FRAME_MS * Math.max(1.2, $("speed").value));
    moveDots();
  }
  if (pending) return;
  if (goal !== null) {
    const last = goal;
    enqueue(async () => {
      await advance(Math.min(last + 1, frames.length + 40));
      cursor = Math.min(last, frames.length - 1);
      if (cursor === goal || hasEnded()) pause();
    });
  } else if (isPlaying && playedMs >= FRAME_MS) {
    enqueue(async () => {
      const next = cursor + Math.floor(playedMs / FRAME_MS);
      await goTo(next);
      playedMs %= FRAME_MS;
      if (cursor < next) pause();
    });
  } else if (session.report && !session.is_done && !$("notice").textContent) {
    enqueue(() => advance(LAST_FRAME));
  }
}

// The map

function selectable(ends, label, attributes, ...children) {
  const made = svg("g", { id: "at-" + ends.join("-"), role: "button", tabindex: 0, "aria-label": label, ...attributes }, ...children);
  made.onclick = (event) => { event.stopPropagation(); selected = ends; draw(); };
  made.onkeydown = (event) => { if (event.key === "Enter") made.onclick(event); };
  return made;
}

function buildNode(number, name, [x, y], scale) {
  return selectable([number], name, { transform: `translate(${x} ${y}) scale(${scale})` },
    svg("rect", { x: -82, y: -40, width: 164, height: 80, rx: 10 }),
    svg("text", { x: -70, y: -14, class: "name" }, name), svg("text", { x: 70, y: -15, class: "role" }),
    svg("text", { x: -70, y: 7, class: "state" }), svg("text", { x: -70, y: 27, class: "note" }));
}

function updateNode(number, mode, texts) {
  const node = $("at-" + number);
  node.style.color = color(mode);
  node.classList.toggle("selected", selected.join() === String(number));
  for (const [name, text] of Object.entries(texts)) node.querySelector("." + name).textContent = text;
}

function officeState(frame) {
  if (hasFault(frame, "hq-crash")) return ["down", "Crashed"];
  if (hasFault(frame, "wan-down")) return ["offline", "Unreachable"];
  return hasFault(frame, "hq-slow") ? ["partial", "Slow"] : ["connected", "Reachable"];
}

function drawMap(frame) {
  const numbers = frame.lanes.map((lane) => lane.number), count = numbers.length;
  const pairs = numbers.flatMap((a) => numbers.filter((b) => a < b).map((b) => [a, b]));
  places = new Map(numbers.map((number, i) => {
    const angle = 2 * Math.PI * (i - (count % 2 ? 0 : 0.5)) / count;
    return [number, [362 + 250 * Math.sin(angle), (count % 2 ? 250 : 240) - 180 * Math.cos(angle)]];
  }));
  const wire = ([x1, y1], [x2, y2]) => ["wire", "target"].map((name) => svg("line", { x1, y1, x2, y2, class: name }));
  fill("links", numbers, () => [
    svg("rect", { x: 8, y: 8, width: ROUTER[0] - 8, height: 464, rx: 16, class: "boundary" }), svg("text", { x: 24, y: 34 }, "Store"),
    selectable([0], "The line to head office", { id: "wan" }, ...wire(ROUTER, OFFICE)),
    ...pairs.map(([a, b]) => selectable([a, b], `Cable between lanes ${a} and ${b}`, {}, ...wire(places.get(a), places.get(b)))),
  ]);
  fill("nodes", numbers, () => [
    ...numbers.map((number) => buildNode(number, "Lane " + number, places.get(number), Math.min(1, 8 / count))),
    buildNode(0, "Head office", OFFICE, 1),
  ]);
  for (const ends of pairs) $("at-" + ends.join("-")).setAttribute("class", ends.join() === selected.join() ? "selected" : "");
  for (const fault of frame.faults) {
    for (const ends of fault.links) $(`at-${Math.min(...ends)}-${Math.max(...ends)}`)?.classList.add(fault.kind.endsWith("-link") ? "degraded" : "cut");
  }
  $("wan").classList.toggle("cut", hasFault(frame, "wan-down"));
  for (const lane of frame.lanes) {
    const note = lane.mode === "down" ? "" : lane.unreplicated_sales ? plural(lane.unreplicated_sales, "sale") + " only here" : "Log index " + lane.applied;
    updateNode(lane.number, lane.mode, { state: MODES[lane.mode], role: lane.is_leader ? "Leader" : "", note });
  }
  const [mode, state] = officeState(frame), behind = frame.cost.not_at_hq;
  updateNode(0, mode, { state, note: behind ? plural(behind, "sale") + " behind" : "Has every sale" });
  drawMessages(frame);
}

// One dot stands for all messages of one kind that were sent in one direction during the frame.
function drawMessages(frame) {
  dots = frame.messages.map(([from, to, kind, count]) => {
    const path = !from ? [[OFFICE[0] - 82, OFFICE[1]], ROUTER] : !to ? [ROUTER, [OFFICE[0] - 82, OFFICE[1]]] : [places.get(from), places.get(to)];
    const isLost = from && to
      ? frame.faults.some((fault) => !fault.kind.endsWith("-link") && fault.links.some(([a, b]) => a === from && b === to))
      : hasFault(frame, "wan-down");
    const circle = svg("circle", { r: Math.min(7, 3 + Math.log2(count)), fill: color(MESSAGES[kind]?.[1] ?? "ink") });
    return { circle, path, reach: isLost ? 0.5 : 1, lead: Object.keys(MESSAGES).indexOf(kind) % 5 * 0.045 };
  });
  $("messages").replaceChildren(...dots.map((dot) => dot.circle));
  moveDots();
}

function moveDots() {
  const isStill = !isPlaying || matchMedia("(prefers-reduced-motion)").matches;
  const progress = isStill ? 0.44 : performance.now() / 900;
  for (const { circle, path: [[x1, y1], [x2, y2]], reach, lead } of dots) {
    const along = (progress + lead) % 1 * reach, aside = 5 / Math.hypot(x2 - x1, y2 - y1);
    circle.setAttribute("cx", x1 + (x2 - x1) * along - (y2 - y1) * aside);
    circle.setAttribute("cy", y1 + (y2 - y1) * along + (x2 - x1) * aside);
  }
}

// The side panel

function describeSelection(frame) {
  const [a, b] = selected, lane = frame.lanes.find((it) => it.number === a);
  const messages = frame.messages.filter(([from, to]) => selected.every((end) => end === from || end === to));
  const sum = (column) => messages.reduce((total, message) => total + message[column], 0);
  const traffic = `${plural(sum(3), "message")}, ${(sum(4) / 1000).toFixed(1)} kB in this step`;
  if (a === 0) return ["office", "Head office", `Has ${frame.cost.sales - frame.cost.not_at_hq} of ${plural(frame.cost.sales, "sale")}\n${traffic}`];
  if (b) return ["link", `Cable ${a}–${b}`, traffic];
  if (!lane) return ["store", "Store", "Click a lane, a cable or head office to break it."];
  if (lane.mode === "down") return ["lane", "Lane " + a, MODES.down];
  return ["lane", "Lane " + a, `Term ${lane.term}, log index ${lane.applied}, ${lane.unreplicated_entries} unreplicated\n${traffic}`];
}

function describeFault({ kind, lanes, links }) {
  if (kind === "isolate" && links.length) lanes = [links[0][0]];
  const cables = new Set(kind === "isolate-all" ? [] : links.map((ends) => Math.min(...ends) + "–" + Math.max(...ends)));
  const where = lanes.length ? "lane " + lanes.join(", ") : [...cables].join(", ");
  return (FAULTS[kind] ?? words(kind)) + (where && ": " + where);
}

function drawPanel(frame) {
  const [type, name, details] = describeSelection(frame);
  const isDown = type === "lane" && details === MODES.down, disabled = !isOpen(frame);
  $("selected").textContent = name;
  $("details").textContent = details;
  fill("actions", [type, disabled, isDown], () =>
    Object.entries(ACTIONS[type]).map(([label, kind]) => html("button", { disabled: disabled || isDown, onclick: () => inject(kind) }, label)));
  fill("faults", [frame.faults, disabled], () => frame.faults.map((fault) => html("li", {}, describeFault(fault),
    session.is_manual[fault.spec_index] ? html("button", { disabled, onclick: () => edit("repair", { index: fault.spec_index }) }, "Repair") : "")));
}

function describeEvent({ source, message }) {
  const who = { hq: "Head office", wan: "The line to head office" }[source] ?? words(source);
  const [, outcome, request, reason] = message.match(/^outage cost, (\w+) \((.+?)\): (.*)/) ?? [];
  if (outcome) return [`${who} ${outcome === "refusal" ? "refuses" : "calls a manager"} (${request.replaceAll("-", " ")}). ${reason}`, outcome];
  if (message.startsWith("VIOLATION")) return [`${who}: ${message.slice(0, 300)}`, "bad"];
  if (source === "exception") return ["Exception: " + message, "offline"];
  const isRoutine = /receipt|ticket|drawer|^refuses:|business day/.test(message);
  return [`${who} ${message}`, message.includes("is the leader") ? "leader" : isRoutine ? "dim" : "ink"];
}

function drawEvents() {
  const items = [];
  for (let i = cursor; i >= 0 && items.length < EVENTS_SHOWN; i--) {
    const raised = (session.exceptions ?? []).filter((it) => it.at_ms === frames[i].at_ms);
    for (const event of [...frames[i].events, ...raised.map((it) => ({ ...it, source: "exception" }))].reverse()) {
      const [text, tone] = describeEvent(event);
      if (tone !== "dim" || $("routine").checked) items.push([event.at_ms, text, tone]);
    }
  }
  fill("events", items, () => items.map(([ms, text, tone]) => html("li", { style: `color: ${color(tone)}` }, html("time", {}, seconds(ms)), text)));
}

function drawVerdict() {
  const { report, error } = session;
  $("verdict").hidden = !report && !error;
  $("verdict").style.color = color(report?.ok ? "connected" : "bad");
  fill("verdict", [report, error], () => {
    const say = (text) => html("p", {}, text);
    if (!report) return [say(error)];
    if (report.ok) {
      return [html("h2", {}, "No guarantee was violated"), say(`${plural(report.sales, "sale")}, ${report.lost} lost, ${report.duplicated} duplicated. ` +
        `Offline risks cost ${(report.cost.risk_losses_minor / 100).toFixed(2)}.`)];
    }
    const [first] = report.violations, cause = report.cause;
    return [
      html("h2", {}, `The check “${first.check}” failed`), say(`At ${seconds(first.at_ms)}: ${first.message.slice(0, 200)}`),
      say(cause ? `The ${cause.damage ? "damage was done" : "failure was inevitable"} by ${seconds(cause.at_ms)}.` : error ?? "Rerunning to find when it became inevitable…"),
      cause ? html("button", { onclick: () => seek(cause.at_ms) }, "Go to that moment") : "",
    ];
  });
}

// The timeline

// The axis grows in steps, so that it does not move with every frame.
function axisMs() {
  const last = frames.at(-1).at_ms;
  return hasEnded() ? last : 60000 * 2 ** Math.max(0, Math.ceil(Math.log2(last / 58000)));
}

function drawHistory() {
  const numbers = frames.at(-1).lanes.map((lane) => lane.number), canvas = $("history"), pen = canvas.getContext("2d");
  const laneRow = Math.min(16, 128 / Math.max(1, numbers.length)), below = numbers.length * laneRow, bottom = below + 48;
  const width = canvas.clientWidth, span = axisMs(), x = (ms) => Math.round(LABELS_PX + ms / span * (width - LABELS_PX - 2));
  canvas.style.height = bottom + 16 + "px";
  canvas.width = width * devicePixelRatio; canvas.height = (bottom + 16) * devicePixelRatio;
  pen.scale(devicePixelRatio, devicePixelRatio);
  pen.font = "12px system-ui, sans-serif"; pen.textBaseline = "top";
  const box = (tone, ...rectangle) => { pen.fillStyle = color(tone); pen.fillRect(...rectangle); };
  const label = (tone, ...text) => { pen.fillStyle = color(tone); pen.fillText(...text); };
  const row = (name, top, height) => { box("raised", LABELS_PX, top, width, height * 0.75); if (height > 10) label("dim", name, 0, top + 1); };
  numbers.forEach((number, i) => row("Lane " + number, i * laneRow, laneRow));
  ["Head office", "Refusals", "Exceptions"].forEach((name, i) => row(name, below + 16 * i, 16));
  const tickMs = 5000 * 2 ** Math.max(0, Math.ceil(Math.log2(span / width / 50)));
  for (let ms = 0; x(ms) < width - 40; ms += tickMs) label("dim", ms / 1000 + " s", x(ms), bottom + 3);
  let before = frames[0];
  frames.forEach((frame, i) => {
    const left = x(before.at_ms), w = x(frame.at_ms) - left;
    if (!w) return;
    pen.globalAlpha = i > cursor ? 0.3 : 0.9;
    for (const lane of frame.lanes) {
      box(lane.is_leader && lane.mode === "connected" ? "leader" : lane.mode, left, numbers.indexOf(lane.number) * laneRow, w, laneRow * 0.75);
    }
    box(officeState(frame)[0], left, below, w, 12);
    if (frame.cost.approvals > before.cost.approvals) box("approval", left, below + 20, 4, 4);
    if (frame.cost.refusals > before.cost.refusals) box("refusal", left, below + 16, 4, 12);
    if (exceptions(frame) > exceptions(before)) box("offline", left, below + 32, 4, 12);
    before = frame;
  });
  pen.globalAlpha = 1;
  const cause = session.report?.cause;
  if (cause) {
    box("bad", x(cause.at_ms) - 2, 0, 4, bottom);
    label("bad", cause.damage ? "Damage done" : "Failure inevitable", x(cause.at_ms) + (x(cause.at_ms) > width - 120 ? -112 : 8), below + 33);
  }
  box("ink", x(frames[cursor].at_ms) - 1, 0, 2, bottom);
}

function draw() {
  const frame = frames[cursor], cost = frame.cost;
  if (selected.some((end) => end && !frame.lanes.some((lane) => lane.number === end))) selected = [];
  const totals = {
    "Sales": cost.sales, "Not yet at head office": cost.not_at_hq, "Refusals": cost.refusals,
    "Manager calls": cost.approvals, "Money put at risk": cost.risked, "Exceptions": exceptions(frame),
  };
  fill("totals", totals, () => Object.entries(totals).map(([name, value]) => html("div", {}, html("dt", {}, name), html("dd", {}, value))));
  $("play").textContent = isPlaying || goal !== null ? "Pause" : "Play";
  $("time").textContent = seconds(frame.at_ms);
  $("phase").textContent = frame.opened_ms === null ? "The lanes are joining."
    : !isOpen(frame) ? "" : cursor < frames.length - 1 ? "Rewound" : "";
  drawMap(frame); drawPanel(frame); drawEvents(); drawVerdict(); drawHistory();
}

function listen() {
  $("play").onclick = () => { if (isPlaying || goal !== null) pause(); else isPlaying = true; act(() => {}); };
  $("step").onclick = () => step(1);
  $("back").onclick = () => step(-1);
  $("rewind").onclick = () => step(-5000 / FRAME_MS);
  $("finish").onclick = () => seek(Infinity);
  $("save").onclick = () => { $("notice").textContent = "To reproduce this run from the saved file: " + session.replay; };
  $("map").onclick = () => { selected = []; $("notice").textContent = ""; draw(); };
  $("routine").onchange = window.onresize = draw;
  $("history").onpointerdown = $("history").onpointermove = (event) => {
    if (event.buttons === 1) seek((event.offsetX - LABELS_PX) / ($("history").clientWidth - LABELS_PX) * axisMs());
  };
  window.onkeydown = (event) => {
    const id = { " ": "play", ArrowRight: "step", ArrowLeft: event.shiftKey ? "rewind" : "back" }[event.key];
    if (!id || event.altKey || event.metaKey || event.target.matches(id === "play" ? "button, input, select" : "select")) return;
    event.preventDefault();
    $(id).click();
  };
  let last = performance.now();
  requestAnimationFrame(function loop(now) { tick(Math.max(0, now - last)); last = now; requestAnimationFrame(loop); });
}

enqueue(async () => {
  await advance(1);
  $("name").textContent = `${session.name}, seed ${session.seed}`;
  $("about").textContent = session.description;
  $("save").download = session.file;
  const key = (sign, tone, name) => html("span", {}, html("i", { style: `color: ${color(tone)}` }, sign), name);
  for (const [name, tone] of new Map(Object.values(MESSAGES))) $("legend").append(key("●", tone, name));
  for (const [tone, name] of Object.entries({ leader: "Leader", ...MODES })) $("modes").append(key("■", tone, name.split(",")[0]));
  await goTo(Math.max(0, session.recorded - 1));
  while (frames.at(-1)?.opened_ms === null && !hasEnded()) await goTo(frames.length);
  if (!frames.length) throw new Error(session.error);
  listen();
});
