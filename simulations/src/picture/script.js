"use strict";
// Draws DATA, which the simulator's `picture` module generates. The whole canvas is redrawn on every
// change, and clickable areas are stored as rectangles with the objects they represent.

const COLORS = {
  connected: "#bfe3c8", partial: "#ffe08a", offline: "#ffbd80", stopped: "#e0566a", down: "#d4d8e0",
  leader: "#2f6fde", sale: "#1d2330", unreplicated: "#b04a00", fault: "#7a5cc9", cut: "#c0182b",
  wan: "#7a5cc9", bad: "#c0182b", refusal: "#d6249f", approval: "#00838f", lag: "#8a94a6", exception: "#b04a00",
};
const MODE_LABELS = {
  connected: "connected (has a quorum)", partial: "partial (no quorum)",
  offline: "offline", stopped: "stopped", down: "not running",
};
const FAULTS = {
  "split": "The network is partitioned into two groups of lanes.",
  "isolate-all": "Every lane is partitioned from every other lane.",
  "one-way": "The link between two lanes is cut in one direction.",
  "isolate": "One lane is partitioned from all the others.",
  "crash": "The lane's process is killed, then restarted when the fault ends.",
  "power-cut-all": "All lanes lose power at once.",
  "crash-midway": "The lane's process is killed mid-operation, then restarted when the fault ends.",
  "power-cut": "The lane loses power, and may lose unsynced data.",
  "freeze": "The lane's process is paused, then resumes without noticing.",
  "slow-disk": "Every sync on the lane's disk is slow.",
  "power-cut-torn": "The lane loses power while writing, so its unsynced writes are torn.",
  "disk-errors": "Some operations on the lane's disk fail.",
  "disk-full": "The lane's disk is full.",
  "bit-rot": "A bit flips in a random file on the lane's disk.",
  "bad-sector": "A sector of a random file on the lane's disk turns into garbage.",
  "slow-start": "The lane's process is killed, and the next one stalls during startup.",
  "suspend": "The lane's machine sleeps and later wakes up.",
  "slow-link": "The link between two lanes has high latency.",
  "jittery-link": "Most frames between two lanes are fast, but a few are very slow.",
  "throttled-link": "The link between two lanes has low bandwidth.",
  "lossy-link": "Frames between two lanes are lost and retransmitted.",
  "restart": "The lane shuts down cleanly and restarts.",
  "rolling-restart": "The lane shuts down cleanly and restarts as part of a rolling restart.",
  "switch-off": "The lane serves its last customer and shuts down cleanly.",
  "wall-switch": "The lane serves its last customer and is switched off at the wall.",
  "wan-down": "Head office is unreachable.",
  "lane-wan-down": "This lane cannot reach head office.",
  "hq-crash": "Head office crashes, then restarts when the fault ends.",
  "hq-slow": "Head office responds slowly.",
  "hq-publishes": "Head office publishes new prices.",
  "clock-drift": "The lane's wall clock and monotonic clock run too fast or too slow.",
  "wrong-day": "Head office's wall clock is a day off.",
  "clock-jump": "The lane's wall clock jumps forward or back.",
  "join": "A new lane joins, invited by this one.",
  "new-prices": "A manager changes prices at this lane.",
  "cloned-disk": "A second machine runs a clone of this lane's disk, and one of the two must be fenced.",
  "clone-joins": "A clone of this lane is detected and joins as a new lane.",
  "clone-offline": "A clone of this lane sells offline and later connects to the store.",
  "older-copy": "The lane restarts from an older copy of its disk.",
  "spare-machine": "The lane's machine fails, and a spare runs in its place until the original returns.",
  "wiped-disk": "The lane's disk is lost, and a new lane joins in its place.",
  "dead-voter": "A voter stays down for so long that another lane must replace it.",
  "crash-during-reconfig": "The leader is killed during a membership or voter change.",
  "night-shutdown": "The lanes shut down in turn for the night and start in turn in the morning.",
  "manager-continues": "At a lane that waits for absent lanes, a manager continues without them.",
  "majority-lost": "Most lanes are lost, and the store recovers on one lane in a new epoch. The others return later.",
};
// Faults that degrade a link without cutting it.
const DEGRADED_LINKS = ["slow-link", "jittery-link", "throttled-link", "lossy-link"];
const LEFT = 128, RIGHT = 14, AXIS = 26, ROW = 54, BAND = 20;

const marks = DATA.marks;
const lanes = Object.keys(marks.samples).sort((a, b) => number(a) - number(b));
const end = Math.max(1, DATA.report.virtual_ms);
const canvas = document.getElementById("canvas"), pen = canvas.getContext("2d");
const mostUnreplicated = Object.values(marks.samples).flat().reduce((most, [, s]) => Math.max(most, s.unreplicated_entries), 1);
let from = 0, to = end, hits = [], picked = null, width = 0;

function number(lane) { return Number(lane.replace(/\D/g, "")) || 0; }
function row(laneNumber) { return lanes.findIndex((lane) => number(lane) === laneNumber); }
function $(id) { return document.getElementById(id); }
function element(tag, text, cls) {
  const made = document.createElement(tag);
  if (text !== undefined) made.textContent = text;
  if (cls) made.className = cls;
  return made;
}
function seconds(ms) { return (ms / 1000).toFixed(3) + " s"; }
function clock(ms) {
  if (DATA.opening_minute === null || DATA.opening_minute === undefined) return "";
  const story = DATA.opening_minute * 60 + Math.max(0, ms - marks.opened_ms) / 1000;
  const pad = (n) => String(Math.floor(n)).padStart(2, "0");
  return pad(story / 3600 % 24) + ":" + pad(story / 60 % 60);
}
function when(ms) { return seconds(ms) + (clock(ms) ? " (" + clock(ms) + " store time)" : ""); }
function x(ms) { return LEFT + (ms - from) / (to - from) * (width - LEFT - RIGHT); }
function at(px) { return from + (px - LEFT) / (width - LEFT - RIGHT) * (to - from); }

// Network and WAN faults are drawn in bands above the lanes, packed so that none overlap.
const bands = [];
const banded = marks.faults.filter((fault) => fault.links.length || !fault.lanes.length);
for (const fault of banded) {
  const faultEnd = fault.to_ms ?? end;
  let band = bands.findIndex((free) => free <= fault.from_ms);
  if (band < 0) band = bands.push(0) - 1;
  bands[band] = faultEnd;
  fault.band = band;
}
const top0 = AXIS + bands.length * BAND + 8;
const height = top0 + (lanes.length + 3) * ROW + 40;

function hit(left, top, w, h, what) { hits.push({ left, top, w: Math.max(w, 5), h, what }); }

function draw() {
  width = canvas.parentElement.clientWidth;
  const scale = window.devicePixelRatio || 1;
  canvas.width = width * scale; canvas.height = height * scale;
  canvas.style.height = height + "px";
  pen.setTransform(scale, 0, 0, scale, 0, 0);
  pen.clearRect(0, 0, width, height);
  pen.font = "12px system-ui, sans-serif"; pen.textBaseline = "middle";
  hits = [];
  drawAxis();
  lanes.forEach(drawLane);
  drawHeadOffice();
  drawCostRows();
  pen.save(); pen.beginPath(); pen.rect(LEFT, 0, width - LEFT - RIGHT, height); pen.clip();
  marks.faults.forEach(drawFault);
  DATA.cost_marks.incidents.forEach(drawIncident);
  drawMoment(marks.opened_ms, "opens");
  if (marks.faults_ended_ms) drawMoment(marks.faults_ended_ms, "faults over");
  DATA.report.violations.forEach(drawViolation);
  if (DATA.report.cause) drawCause(DATA.report.cause);
  if (picked && picked.at !== undefined) {
    pen.strokeStyle = "#e0a800"; pen.lineWidth = 2;
    line(x(picked.at), AXIS, x(picked.at), height);
  }
  pen.restore();
}

function line(x1, y1, x2, y2) { pen.beginPath(); pen.moveTo(x1, y1); pen.lineTo(x2, y2); pen.stroke(); }

function drawAxis() {
  const steps = [50, 100, 250, 500, 1000, 2000, 5000, 10000, 15000, 30000, 60000, 120000, 300000, 600000, 1800000, 3600000];
  const step = steps.find((s) => x(from + s) - LEFT > 90) || 7200000 * Math.ceil((to - from) / 7200000 / 8);
  pen.lineWidth = 1;
  for (let ms = Math.ceil(from / step) * step; ms <= to; ms += step) {
    pen.strokeStyle = "#eceff4"; line(x(ms), AXIS, x(ms), height);
    pen.fillStyle = "#667085"; pen.textAlign = "center";
    const text = step >= 7200000 ? ms / 3600000 + " h" : step >= 120000 ? ms / 60000 + " min" : step < 1000 ? (ms / 1000).toFixed(2) + " s" : ms / 1000 + " s";
    pen.fillText(clock(ms) ? text + " · " + clock(ms) : text, x(ms), AXIS / 2);
  }
  pen.textAlign = "left"; pen.fillStyle = "#667085";
  if (bands.length) pen.fillText("network, WAN", 6, AXIS + BAND / 2);
}

function drawLane(lane, index) {
  const top = top0 + index * ROW, samples = marks.samples[lane];
  pen.fillStyle = "#1d2330"; pen.textAlign = "left";
  pen.font = "600 13px system-ui, sans-serif"; pen.fillText(lane, 6, top + 16);
  pen.font = "12px system-ui, sans-serif"; pen.fillStyle = "#667085";
  const sold = marks.sales.filter((sale) => sale.lane === lane);
  pen.fillText(sold.length + " sales", 6, top + 34);
  pen.save(); pen.beginPath(); pen.rect(LEFT, top, width - LEFT - RIGHT, ROW); pen.clip();
  const most = mostUnreplicated;
  samples.forEach(([ms, sample], i) => {
    const until = i + 1 < samples.length ? samples[i + 1][0] : end;
    if (until < from || ms > to) return;
    const left = x(ms), w = Math.max(1, x(until) - left);
    pen.fillStyle = COLORS[sample.mode]; pen.fillRect(left, top + 4, w, 26);
    if (sample.mode === "down") {
      pen.fillStyle = "#9aa3b2";
      for (let stripe = Math.max(0, left - left % 8); stripe < Math.min(width, left + w); stripe += 8) pen.fillRect(Math.max(stripe, left), top + 4, 2, 26);
    }
    if (sample.is_leader) { pen.fillStyle = COLORS.leader; pen.fillRect(left, top + 4, w, 5); }
    const tall = sample.unreplicated_entries / most * 14;
    if (tall > 0) { pen.fillStyle = COLORS.unreplicated; pen.fillRect(left, top + 46 - Math.max(1, tall), w, Math.max(1, tall)); }
    hit(left, top + 4, w, 42, { kind: "sample", lane, at: ms, until, sample });
  });
  pen.fillStyle = COLORS.sale;
  // Sales that would overlap are left out until the reader zooms in.
  let drawn = -Infinity;
  for (const sale of sold) {
    if (sale.at_ms < from || sale.at_ms > to || x(sale.at_ms) - drawn < 3) continue;
    drawn = x(sale.at_ms);
    pen.fillRect(x(sale.at_ms) - 1, top + 14, 2, 12);
    hit(x(sale.at_ms) - 3, top + 12, 6, 16, { kind: "sale", at: sale.at_ms, sale });
  }
  pen.restore();
  pen.strokeStyle = "#d9dee7"; line(0, top + ROW - 3, width, top + ROW - 3);
}

// Draws one bar per sale. Its height is the time that the sale took to reach head office.
function drawHeadOffice() {
  const top = top0 + lanes.length * ROW, uploads = DATA.cost_marks.uploads;
  const most = uploads.reduce((most, [sold, held]) => Math.max(most, (held ?? end) - sold), 1);
  pen.fillStyle = "#1d2330"; pen.textAlign = "left";
  pen.font = "600 13px system-ui, sans-serif"; pen.fillText("head office", 6, top + 16);
  pen.font = "12px system-ui, sans-serif"; pen.fillStyle = "#667085";
  pen.fillText("up to " + (most > 120000 ? Math.ceil(most / 60000) + " min" : Math.ceil(most / 1000) + " s") + " late", 6, top + 34);
  for (const [sold, held] of uploads) {
    if (sold < from || sold > to) continue;
    const tall = Math.max(1, ((held ?? end) - sold) / most * 42);
    pen.fillStyle = held === null ? COLORS.bad : COLORS.lag; pen.fillRect(x(sold) - 1, top + 46 - tall, 2, tall);
    hit(x(sold) - 3, top + 4, 6, 42, { kind: "upload", at: sold, held });
  }
}

function words(kind) { return kind.replaceAll("-", " "); }

function drawCostRows() {
  const { incidents, exceptions } = DATA.cost_marks, calls = incidents.filter((it) => it.is_approval).length;
  drawCostRow(1, "refusals", incidents.length - calls + " refused, " + calls + " approved", incidents.map((incident) => ({
    kind: "incident", at: incident.at_ms, incident, color: incident.is_approval ? COLORS.approval : COLORS.refusal,
    text: words(incident.request) + (incident.is_approval ? ": manager" : " refused"),
  })));
  drawCostRow(2, "exceptions", exceptions.length + " for a manager", exceptions.map((exception) => ({
    kind: "exception", at: exception.at_ms, exception, color: COLORS.exception, text: words(exception.kind),
  })));
}

// Draws the items on three lines in turn, and labels those that have room.
function drawCostRow(offset, name, summary, items) {
  const top = top0 + (lanes.length + offset) * ROW;
  pen.strokeStyle = "#d9dee7"; line(0, top - 3, width, top - 3);
  pen.fillStyle = "#1d2330"; pen.textAlign = "left";
  pen.font = "600 13px system-ui, sans-serif"; pen.fillText(name, 6, top + 16);
  pen.font = "12px system-ui, sans-serif"; pen.fillStyle = "#667085"; pen.fillText(summary, 6, top + 34, LEFT - 10);
  items.forEach((item, i) => {
    if (item.at < from || item.at > to) return;
    const left = x(item.at), y = top + 9 + i % 3 * 15, w = pen.measureText(item.text).width + 14;
    const fits = left + w < Math.min(width, items[i + 3] ? x(items[i + 3].at) : width);
    pen.fillStyle = item.color; pen.beginPath(); pen.arc(left, y, 4, 0, 7); pen.fill();
    if (fits) pen.fillText(item.text, left + 8, y);
    hit(left - 5, y - 7, fits ? w : 10, 14, item);
  });
}

function drawCause(cause) {
  const left = x(cause.at_ms), text = cause.damage ? "damage done" : "failure inevitable", w = pen.measureText(text).width + 14;
  const label = Math.min(left, width - RIGHT - w);
  pen.fillStyle = COLORS.bad + "12"; pen.fillRect(left, AXIS, x(cause.noticed_ms) - left, height - 22 - AXIS);
  pen.fillStyle = COLORS.sale; pen.fillRect(left - 1, AXIS, 2, height - 22 - AXIS); pen.fillRect(label, height - 40, w, 18);
  pen.fillStyle = "#fff"; pen.textAlign = "left"; pen.fillText(text, label + 7, height - 31);
  hit(label, height - 40, w, 18, { kind: "cause", at: cause.at_ms, cause });
}

function drawIncident(incident) {
  const index = lanes.indexOf(incident.lane), left = x(incident.at_ms), top = top0 + index * ROW + 9;
  if (index < 0) return;
  pen.fillStyle = incident.is_approval ? COLORS.approval : COLORS.refusal;
  pen.beginPath(); pen.arc(left, top, 4, 0, 7); pen.fill();
  hit(left - 5, top - 5, 10, 10, { kind: "incident", at: incident.at_ms, incident });
}

function drawFault(fault) {
  const until = fault.to_ms ?? end, left = x(fault.from_ms), w = Math.max(3, x(until) - left);
  if (until < from || fault.from_ms > to) return;
  const what = { kind: "fault", at: fault.from_ms, fault };
  if (fault.band !== undefined) {
    const top = AXIS + fault.band * BAND + 2, color = isCut(fault) ? COLORS.cut : COLORS.wan;
    pen.fillStyle = color + "33"; pen.fillRect(left, top, w, BAND - 4);
    pen.strokeStyle = color; pen.strokeRect(left, top, w, BAND - 4);
    pen.fillStyle = color; pen.textAlign = "left";
    const links = fault.links.length ? " " + describeLinks(fault) : "";
    pen.save(); pen.beginPath(); pen.rect(left, top, w, BAND - 4); pen.clip();
    pen.fillText(fault.kind + links, Math.max(left, LEFT) + 4, top + BAND / 2 - 2); pen.restore();
    hit(left, top, w, BAND - 4, what);
    return;
  }
  for (const lane of fault.lanes) {
    const index = row(lane);
    if (index < 0) continue;
    const top = top0 + index * ROW + 31;
    pen.fillStyle = COLORS.fault; pen.fillRect(left, top, w, 4);
    pen.beginPath(); pen.moveTo(left - 5, top + 14); pen.lineTo(left + 5, top + 14); pen.lineTo(left, top + 4); pen.fill();
    if (w > 46) { pen.textAlign = "left"; pen.fillText(fault.kind, left + 8, top + 11); }
    hit(left - 6, top - 1, w + 8, 16, what);
  }
}

function isCut(fault) { return fault.links.length > 0 && !DEGRADED_LINKS.includes(fault.kind); }

function describeLinks(fault) {
  const [twoWays, oneWay] = isCut(fault) ? ["↮", "↛"] : ["↔", "→"];
  const set = new Set(fault.links.map(([a, b]) => a + ">" + b));
  const both = [], one = [];
  for (const [a, b] of fault.links) {
    if (set.has(b + ">" + a)) { if (a < b) both.push(a + twoWays + b); } else one.push(a + oneWay + b);
  }
  return both.concat(one).join(" ");
}

function drawMoment(ms, text) {
  pen.strokeStyle = "#667085"; pen.setLineDash([4, 4]); line(x(ms), AXIS, x(ms), height - 22); pen.setLineDash([]);
  pen.fillStyle = "#667085"; pen.textAlign = x(ms) < LEFT + 40 ? "left" : "center"; pen.fillText(text, x(ms), height - 12);
}

function drawViolation(violation, index) {
  const left = x(violation.at_ms), lane = lanes.indexOf(violation.source);
  pen.strokeStyle = COLORS.bad; pen.lineWidth = 1.5; line(left, AXIS, left, height - 22); pen.lineWidth = 1;
  const top = lane < 0 ? height - 30 : top0 + lane * ROW + 17;
  pen.fillStyle = COLORS.bad; pen.beginPath(); pen.arc(left, top, 7, 0, 7); pen.fill();
  pen.fillStyle = "#fff"; pen.textAlign = "center"; pen.fillText("!", left, top);
  hit(left - 8, top - 8, 16, 16, { kind: "violation", at: violation.at_ms, violation });
}

function show(what) {
  picked = what; draw(); nearLines(what.at);
  const shown = $("shown"); shown.replaceChildren();
  const title = (text) => shown.append(element("strong", text));
  const say = (text) => shown.append(element("p", text));
  const list = (pairs) => {
    const made = element("dl");
    for (const [name, value] of pairs) {
      if (value === undefined || value === null || value === "") continue;
      made.append(element("dt", name), element("dd", String(value)));
    }
    shown.append(made);
  };
  if (what.kind === "violation") {
    const v = what.violation, check = DATA.checks[v.check];
    title("Violation: " + v.check + " (" + check.guarantee + ")");
    say("Invariant: " + check.description + ".");
    list([["seen", when(v.at_ms)], ["at", v.source], ["details", v.message]]);
    const going = marks.faults.filter((s) => s.from_ms <= v.at_ms && (s.to_ms ?? end) >= v.at_ms - 2000);
    if (going.length) {
      say("Faults active at or just before this time:");
      for (const fault of going) linkTo(faultTitle(fault), { kind: "fault", at: fault.from_ms, fault });
    }
    say("Status of each lane:");
    for (const lane of lanes) {
      const [ms, sample] = sampleAt(lane, v.at_ms) || [];
      if (sample) linkTo(lane + ": " + MODE_LABELS[sample.mode] + (sample.is_leader ? ", leader in term " + sample.term : "") +
        (sample.unreplicated_sales ? ", " + sample.unreplicated_sales + " unreplicated sales" : ""), { kind: "sample", lane, at: ms, sample });
    }
  } else if (what.kind === "fault") {
    const s = what.fault;
    title(s.kind); say(FAULTS[s.kind] || "");
    list([["from", when(s.from_ms)], ["to", s.to_ms === null ? "the end of the run" : when(s.to_ms)],
      ["duration", s.to_ms === null ? "" : seconds(s.to_ms - s.from_ms)], ["lanes", s.lanes.map((n) => "lane-" + n).join(", ")],
      [isCut(s) ? "cut" : "between", s.links.length ? describeLinks(s) + (isCut(s) ? " (↮ both ways, ↛ one way)" : "") : ""],
      ["clock jump", s.by_ms === null ? "" : s.by_ms + " ms"]]);
  } else if (what.kind === "sale") {
    const s = what.sale;
    title("Sale " + s.receipt);
    list([["printed", when(s.at_ms)], ["lane", s.lane], ["lines", s.lines], ["total", s.total]]);
    say("Replication to each lane (polled every 250 ms):");
    list(lanes.filter((lane) => lane !== s.lane).map((lane) => [lane, arrival(s, lane)]));
    const shared = s.resources.filter((resource) => receiptsOf(resource).length > 1);
    if (shared.length) say("Resources that other receipts also use:");
    for (const resource of shared) linkTo(resource, { kind: "resource", at: s.at_ms, resource });
  } else if (what.kind === "incident") {
    const s = what.incident;
    title((s.is_approval ? "A manager was called: " : "Refused: ") + words(s.request));
    list([["when", when(s.at_ms)], ["lane", s.lane], ["reason", s.message]]);
  } else if (what.kind === "exception") {
    title("Exception: " + what.text); say(what.exception.message);
    list([["raised", when(what.at)]]);
  } else if (what.kind === "cause") {
    title((what.cause.damage ? "The damage was done by " : "The failure was inevitable by ") + when(what.at));
    list(what.cause.context.map((event) => [seconds(event.at_ms), event.source + " " + event.message]));
    say("The run was repeated, and all new sales and faults were halted at these moments:");
    list([...what.cause.reruns].sort(([a], [b]) => a - b).map(([ms, fails]) => [seconds(ms), fails ? "still fails" : "passes"]));
  } else if (what.kind === "upload") {
    title("Head office's lag");
    list([["sold", when(what.at)], ["at head office", what.held === null ? "never" : seconds(what.held - what.at) + " later"]]);
  } else if (what.kind === "resource") {
    title(what.resource);
    const sales = receiptsOf(what.resource);
    sales.forEach((sale, i) => {
      linkTo(seconds(sale.at_ms) + ": receipt " + sale.receipt + " at " + sale.lane, { kind: "sale", at: sale.at_ms, sale });
      for (const earlier of sales.slice(0, i).filter((other) => !(other.known_ms[sale.lane] <= sale.at_ms)))
        say(sale.lane + " did not know of receipt " + earlier.receipt + " yet, which arrived " + arrival(earlier, sale.lane) + ".");
    });
  } else {
    const s = what.sample;
    title(what.lane + ": " + MODE_LABELS[s.mode]);
    list([["from", when(what.at)], ["to", what.until === undefined ? "" : when(what.until)],
      ["term", s.term], ["leader", s.is_leader ? "yes" : "no"], ["applied up to", s.applied],
      ["unreplicated sales", s.unreplicated_sales], ["unreplicated entries", s.unreplicated_entries],
      ["head office backlog", s.hq_lag]]);
  }
  function linkTo(text, target) {
    const link = element("a", text), item = element("div");
    link.onclick = () => show(target); item.append(link); shown.append(item);
  }
}

function receiptsOf(resource) { return marks.sales.filter((sale) => sale.resources.includes(resource)); }

// Describes when a receipt reached a lane, and which faults delayed it.
function arrival(sale, lane) {
  const ms = sale.known_ms[lane], [a, b] = [number(sale.lane), number(lane)];
  if (ms === undefined) return "never";
  const between = (s) => s.links.some(([p, q]) => p === a && q === b) || s.lanes.includes(a) || s.lanes.includes(b);
  const faults = marks.faults.filter((s) => between(s) && s.from_ms < ms && (s.to_ms ?? end) > sale.at_ms);
  const isLate = ms - sale.at_ms > 500 && faults.length;
  return "by " + seconds(ms) + (isLate ? ", delayed by " + [...new Set(faults.map((s) => s.kind))].join(", ") : "");
}

function faultTitle(fault) {
  return fault.kind + " " + (fault.links.length ? describeLinks(fault) : fault.lanes.map((n) => "lane-" + n).join(", "));
}

function sampleAt(lane, ms) {
  let found = null;
  for (const entry of marks.samples[lane]) { if (entry[0] > ms) break; found = entry; }
  return found;
}

function nearLines(ms) {
  let first = null;
  for (const item of $("lines").children) {
    const near = Math.abs(Number(item.dataset.at) - ms) < 1500;
    item.classList.toggle("near", near);
    if (near && !first && !item.hidden) first = item;
  }
  if (first) $("lines").scrollTop = first.offsetTop - $("lines").offsetTop - 60;
}

function zoom(factor, px) {
  const middle = at(px), span = Math.min(end, Math.max(20, (to - from) * factor));
  from = Math.max(0, middle - (px - LEFT) / (width - LEFT - RIGHT) * span);
  to = Math.min(end, from + span); from = Math.max(0, to - span);
  draw();
}

function listen() {
  const box = $("chart"); let drag = null;
  box.addEventListener("wheel", (event) => { event.preventDefault(); zoom(event.deltaY > 0 ? 1.25 : 0.8, event.offsetX); }, { passive: false });
  box.onmousedown = (event) => { drag = { px: event.clientX, from, to, moved: false }; };
  window.addEventListener("mousemove", (event) => {
    if (!drag) return;
    const by = (drag.px - event.clientX) / (width - LEFT - RIGHT) * (drag.to - drag.from);
    if (Math.abs(drag.px - event.clientX) > 3) drag.moved = true;
    const span = drag.to - drag.from;
    from = Math.min(Math.max(0, drag.from + by), end - span); to = from + span;
    draw();
  });
  window.addEventListener("mouseup", (event) => {
    if (drag && !drag.moved) pick(event);
    drag = null;
  });
  box.onkeydown = (event) => {
    const span = to - from, step = { ArrowLeft: -0.2, ArrowRight: 0.2 }[event.key];
    if (step) { from = Math.min(Math.max(0, from + step * span), end - span); to = from + span; draw(); }
    if (event.key === "+") zoom(0.7, width / 2);
    if (event.key === "-") zoom(1.4, width / 2);
  };
  $("all").onclick = () => { from = 0; to = end; draw(); };
  $("in").onclick = () => zoom(0.5, width / 2);
  $("out").onclick = () => zoom(2, width / 2);
  $("find").oninput = () => {
    const text = $("find").value.toLowerCase();
    for (const item of $("lines").children) item.hidden = !item.textContent.toLowerCase().includes(text);
  };
  window.addEventListener("resize", draw);
}

function pick(event) {
  const box = canvas.getBoundingClientRect(), px = event.clientX - box.left, py = event.clientY - box.top;
  const under = hits.filter((h) => px >= h.left && px <= h.left + h.w && py >= h.top && py <= h.top + h.h);
  if (under.length) show(under[under.length - 1].what);
}

function begin() {
  const report = DATA.report;
  document.title = DATA.scenario + " " + DATA.seed;
  $("title").textContent = DATA.scenario + ", seed " + DATA.seed;
  $("about").textContent = DATA.description;
  const settled = report.settled_after_ms === null ? "did not settle" : "settled " + seconds(report.settled_after_ms) + " after the last fault";
  $("sums").textContent = lanes.length + " lanes, " + report.sales + " sales, " + report.kills + " kills, " +
    seconds(report.virtual_ms) + " of virtual time, " + settled + ".";
  for (const text of DATA.cost.split("\n")) $("costs").append(element("li", text));
  const verdict = $("verdict");
  const money = (minor) => (minor / 100).toFixed(2);
  if (report.violations.length) {
    verdict.className = "bad";
    const words = report.violations.length === 1 ? "A guarantee was violated." : report.violations.length + " violations were found. The first one matters most.";
    verdict.append(element("strong", words));
    const items = element("ul");
    for (const violation of report.violations.slice(0, 8)) {
      const item = element("li"), link = element("a", violation.check + ", " + violation.source + ", " + seconds(violation.at_ms));
      link.onclick = () => {
        const span = Math.min(end, 20000);
        from = Math.min(Math.max(0, violation.at_ms - span / 2), end - span); to = from + span;
        show({ kind: "violation", at: violation.at_ms, violation });
      };
      item.append(link, document.createTextNode(": " + DATA.checks[violation.check].description + ". Seen: " + violation.message.slice(0, 300)));
      items.append(item);
    }
    const again = element("p"); again.append("Replay: ", element("code", DATA.replay));
    verdict.append(items, again);
  } else {
    verdict.append(element("strong", "No guarantee was violated."), " Nothing was lost" +
      (report.overpaid_minor || report.cost.risk_losses_minor ? "." : ", and nothing was overpaid."));
  }
  const judged = Object.entries(report.judged), busy = judged.filter(([, cases]) => cases), idle = judged.filter(([, cases]) => !cases);
  const counts = element("details"), countList = element("ul");
  counts.append(element("summary", busy.length + " of " + judged.length + " checks judged " + busy.reduce((sum, [, cases]) => sum + cases, 0) + " cases."), countList);
  for (const [name, cases] of busy) countList.append(element("li", name + ": " + cases + " (" + DATA.checks[name].description + ")"));
  verdict.append(counts);
  if (idle.length) verdict.append(element("p", "These checks judged nothing, so this run says nothing about them: " + idle.map(([name]) => name).join(", ") + "."));
  if (report.overpaid_minor) {
    const items = element("ul");
    for (const overpaid of report.overpaid) {
      const item = element("li", money(overpaid.minor) + " overpaid on " + overpaid.resource + ", paid out ");
      overpaid.payouts.forEach((payout, i) => {
        const link = element("a", money(payout.minor) + " at " + payout.lane + ", " + seconds(payout.at_ms));
        link.onclick = () => show({ kind: "resource", at: payout.at_ms, resource: overpaid.resource });
        item.append(i ? ", " : "", link, " (" + payout.document + ")");
      });
      items.append(item);
    }
    verdict.append(element("p", "Overpaid: " + money(report.overpaid_minor) + "; the scenario allows " + DATA.overpaid_max + "."), items);
  }
  for (const [name, color] of [["connected", COLORS.connected], ["partial", COLORS.partial], ["offline", COLORS.offline],
    ["not running", COLORS.down], ["leader", COLORS.leader], ["sale", COLORS.sale], ["unreplicated entries", COLORS.unreplicated],
    ["fault", COLORS.fault], ["refusal", COLORS.refusal], ["manager called", COLORS.approval], ["links cut, violation", COLORS.bad]]) {
    const item = element("span"), swatch = element("i"); swatch.style.background = color;
    item.append(swatch, name); $("legend").append(item);
  }
  for (const entry of DATA.events) {
    const text = seconds(entry.at_ms).padStart(11) + "  " + entry.source.padEnd(8) + "  " + entry.message;
    const item = element("li", text, entry.message.startsWith("VIOLATION") ? "bad" : "");
    item.dataset.at = entry.at_ms;
    item.onclick = () => { picked = { at: entry.at_ms }; draw(); nearLines(entry.at_ms); };
    $("lines").append(item);
  }
  listen(); draw();
  const [first] = report.violations;
  if (report.cause) show({ kind: "cause", at: report.cause.at_ms, cause: report.cause });
  else if (first) show({ kind: "violation", at: first.at_ms, violation: first });
}
begin();
