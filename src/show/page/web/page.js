/* The moving parts of a report. Text of the run is data: it only ever becomes textContent. No library, no request. */
"use strict";
(() => {
const $ = (id) => document.getElementById(id);
const SVG = "http://www.w3.org/2000/svg";
const ROW = 24;             /* px of a row */
const PAPER = 690;          /* px of a page's width */
const MARGIN = 8;           /* rows drawn beyond what is in view */
const LABELS = 210;         /* px that the labels get, however many lanes there are */
const FATE = { arrived: 0, lost: 1, unseen: 2, ended: 3 };
const ROLES = ["follower", "candidate", "leader", "learner"];

function el(tag, className, text) {
  const e = document.createElement(tag);
  if (className) e.className = className;
  if (text !== undefined) e.textContent = text;
  return e;
}
function draw(parent, tag, attributes, text) {
  const e = document.createElementNS(SVG, tag);
  for (const name in attributes) e.setAttribute(name, attributes[name]);
  if (text !== undefined) e.textContent = text;
  parent.appendChild(e);
  return e;
}
const count = (n) => String(n).replace(/\B(?=(\d{3})+(?!\d))/g, ",");
function duration(us) {
  if (us < 1000) return us + " us";
  if (us < 1e6) return (us / 1e3).toFixed(us < 1e4 ? 2 : 1) + " ms";
  if (us < 6e7) return (us / 1e6).toFixed(3) + " s";
  return Math.floor(us / 6e7) + " min " + String(Math.floor(us / 1e6) % 60).padStart(2, "0") + " s";
}
/* The last of ascending numbers that is not greater; -1: none. */
function lastUpTo(list, value) {
  let low = 0, high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (list[middle] <= value) low = middle + 1; else high = middle;
  }
  return low - 1;
}

async function unpack(text) {
  const bytes = Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return JSON.parse(await new Response(stream).text());
}

/* ---- a run ---- */

class Run {
  constructor(data, number, file) {
    this.number = number;
    this.prefix = file.runs.length > 1 ? "AB"[number] + ":" : "";
    this.kinds = file.kinds;
    this.groups = file.groups;
    const { name, ...rest } = data;
    Object.assign(this, rest);
    this.title = name;
    this.count = this.events.lane.length;
    this.byEvent = Array.from({ length: this.count }, () => []);
    this.messages.from.forEach((from, i) => {
      if (from >= 0) this.byEvent[from].push(i);
      if (this.messages.to[i] >= 0) this.byEvent[this.messages.to[i]].push(i);
    });
    this.stepOf = new Map();
    this.steps.forEach((e, i) => { if (e >= 0 && !this.stepOf.has(e)) this.stepOf.set(e, i); });
    this.marks = new Map();
    if (this.cause >= 0) this.marks.set(this.cause, "cause");
    for (const f of this.findings)
      for (const e of f.events)
        if (e >= 0 && f.first && this.marks.get(e) !== "cause") this.marks.set(e, "violation");
    this.laneEvents = this.lanes.map(() => []);
    this.events.lane.forEach((lane, e) => { if (lane >= 0) this.laneEvents[lane].push(e); });
    this.termColors = this.colorTerms();
  }
  /* Terms get their colours in the order in which they matter: those of entries first. */
  colorTerms() {
    const colors = new Map();
    const add = (term) => { if (term && !colors.has(term)) colors.set(term, colors.size % 8); };
    const terms = new Set(this.log.entries.map((e) => e[1]));
    [...terms].sort((a, b) => a - b).forEach(add);
    this.states.role.forEach((role, i) => { if (role === 2) add(this.states.term[i]); });
    this.states.term.forEach(add);
    return colors;
  }
  /* The events and messages that tell the chain: its steps, who was elected meanwhile, and the message that came before each. */
  get story() {
    if (this.told) return this.told;
    const { messages } = this, events = new Set([...this.steps.filter((e) => e >= 0), ...this.marks.keys()]), sent = new Set();
    const tells = (m) => ["Elections", "Entries", "Clients"].includes(this.groups[messages.group[m]]);
    const add = (m) => { sent.add(m); for (const e of [messages.from[m], messages.to[m]]) if (e >= 0) events.add(e); };
    const end = Math.max(...events);
    this.events.kind.forEach((_, e) => { if (e < end && this.events.cone[e] && this.kind(e) === "leader") events.add(e); });
    for (const e of [...events]) {
      const own = this.byEvent[e], lane = this.laneEvents[this.events.lane[e]] || [];
      own.forEach(add);
      if (own.length) continue;
      for (let i = lastUpTo(lane, e) - 1; i >= 0 && !events.has(lane[i]); i--) {
        const before = this.byEvent[lane[i]].find((m) => messages.to[m] === lane[i] && tells(m));
        if (before !== undefined) { add(before); break; }
      }
    }
    return this.told = { events, messages: sent };
  }
  termClass(term) { return "t" + (this.termColors.has(term) ? this.termColors.get(term) : 7); }
  name(e) {
    const lane = this.events.lane[e], part = this.events.part[e];
    return (lane < 0 ? "drd" : this.lanes[lane].name) + "@" + this.events.number[e] + (part ? "." + part : "");
  }
  /* The latest steps up to the cursor, each with its first event. Heartbeats are left out unless they are drawn. */
  stepsBefore(cursor, most, wanted) {
    const found = new Map();
    for (let e = cursor; e >= 0; e--) {
      const step = this.events.step[e];
      if (!step || (e < cursor && !wanted[this.events.group[e]])) continue;
      if (found.size === most && !found.has(step)) break;
      found.set(step, e);
    }
    return [...found].map(([step, event]) => ({ event, text: this.texts[step] })).sort((a, b) => a.event - b.event);
  }
  text(e) { return this.texts[this.events.text[e]]; }
  kind(e) { return this.kinds[this.events.kind[e]]; }
  termAt(e) { const s = this.events.state[e]; return s < 0 || this.lanes[this.events.lane[e]].client ? 0 : this.states.term[s]; }
  /* What is known of a node after event `cursor`; -1: nothing yet. */
  stateAt(lane, cursor) {
    const i = lastUpTo(this.laneEvents[lane], cursor);
    return i < 0 ? -1 : this.events.state[this.laneEvents[lane][i]];
  }
  isDown(lane, cursor) {
    const i = lastUpTo(this.laneEvents[lane], cursor);
    const kind = i < 0 ? "" : this.kind(this.laneEvents[lane][i]);
    return kind === "crash" || kind === "end";
  }
  role(lane, cursor) {
    if (this.lanes[lane].client) return "client";
    if (this.isDown(lane, cursor)) return "down";
    const s = this.stateAt(lane, cursor);
    return s < 0 || this.states.role[s] < 0 ? "unknown" : ROLES[this.states.role[s]];
  }
  /* An event may have the name of a process that holds several nodes. */
  laneOf(node, number) {
    const named = this.lanes.findIndex((l) => l.name === node);
    if (named >= 0) return named;
    const inner = this.lanes.findIndex((l, i) => l.host === node && this.laneEvents[i].some((e) => this.events.number[e] === number));
    return inner >= 0 ? inner : this.lanes.findIndex((l) => l.host === node);
  }
  /* The nodes of one process number the parts of an event together. */
  findPart(node, number, part) {
    const { events, lanes } = this;
    for (let e = this.count - 1; e >= 0; e--) {
      const lane = lanes[events.lane[e]], isOfNode = lane && (lane.name === node || lane.host === node);
      if (isOfNode && events.number[e] === number && events.part[e] <= part) return { event: e, exact: true };
    }
    return null;
  }
  find(name) {
    const at = name.lastIndexOf("@");
    const [number, part] = name.slice(at + 1).split(".").map(Number);
    if (part) return this.findPart(name.slice(0, at), number, part) || this.find(name.slice(0, at + 1) + number);
    const lane = this.laneOf(name.slice(0, at), number);
    if (at < 0 || !Number.isInteger(number)) return null;
    if (lane < 0) {
      const e = name.slice(0, at) === "drd" ? this.events.lane.findIndex((l, i) => l < 0 && this.events.number[i] === number) : -1;
      return e < 0 ? null : { event: e, exact: true };
    }
    const list = this.laneEvents[lane];
    const i = lastUpTo(list.map((e) => this.events.number[e]), number);
    const e = list[Math.max(i, 0)];
    return e === undefined ? null : { event: e, exact: this.events.number[e] === number };
  }
}

/* ---- which events are in view, and in which row ---- */

class Layout {
  constructor(run, wanted, past, told) {
    const { events, messages } = run;
    this.run = run;
    this.told = told;
    if (told) {
      this.shown = Uint8Array.from(events.lane, (_, e) => told.events.has(e) ? 1 : 0);
      this.messageShown = Uint8Array.from(messages.from, (_, i) => told.messages.has(i) ? 1 : 0);
    } else this.choose(wanted, past);
    this.list = [];
    for (let e = 0; e < run.count; e++) if (this.shown[e]) this.list.push(e);
    this.place();
  }
  choose(wanted, past) {
    const { run } = this, { events, messages } = run;
    const shown = new Uint8Array(run.count);
    const messageShown = new Uint8Array(messages.from.length);
    messages.group.forEach((group, i) => { messageShown[i] = wanted[group] ? 1 : 0; });
    for (let e = 0; e < run.count; e++) {
      const always = run.stepOf.has(e) || run.marks.has(e);
      shown[e] = always || ((wanted[events.group[e]] || run.byEvent[e].some((m) => messageShown[m])) && (!past || events.cone[e])) ? 1 : 0;
    }
    for (let i = 0; i < messageShown.length; i++) {
      const from = messages.from[i], to = messages.to[i];
      const ends = (from < 0 || shown[from]) && (to < 0 || shown[to]);
      const always = (from >= 0 && run.marks.has(from)) || (to >= 0 && run.marks.has(to));
      messageShown[i] = ends && (messageShown[i] || always) ? 1 : 0;
    }
    this.shown = shown;
    this.messageShown = messageShown;
  }
  /* Each event has a row of its own. A pause gets an empty row, and so does the badge of a new term if it needs one. */
  place() {
    const { run } = this, { events } = run;
    this.row = new Int32Array(run.count).fill(-1);
    this.laneOfRow = [];
    this.gaps = [];
    const terms = [];
    let row = 0, last = -1;
    for (const e of this.list) {
      const lane = events.lane[e], pause = last >= 0 ? events.time[e] - events.time[last] : 0;
      const missing = lane >= 0 && terms[lane] !== undefined ? this.missing(lane, e) : 0;
      const term = lane >= 0 ? run.termAt(e) : 0, notes = [];
      if (pause > 300000) notes.push(duration(pause) + " later");
      if (missing) notes.push(count(missing) + " events of " + run.lanes[lane].name + " left out");
      if (notes.length) this.gaps.push({ row, text: notes.join(", ") });
      if (notes.length || (term && term !== terms[lane] && !this.isFree(lane, row - 1))) row++;
      if (lane >= 0) terms[lane] = term;
      this.laneOfRow[row] = lane;
      this.row[e] = row++;
      last = e;
    }
    this.rows = row;
    this.rowsOfList = this.list.map((e) => this.row[e]);
  }
  /* Whether the lane has no marker in this row. An injected fault is drawn across all lanes. */
  isFree(lane, row) { return row >= 0 && this.laneOfRow[row] !== lane && !(this.laneOfRow[row] < 0); }
  /* The row of each term's badge: where the term begins, or just above the marker there. Later terms get a row first. */
  badges(lane, segments) {
    const terms = new Map();
    for (const s of segments.filter((s) => s.newTerm && s.term).reverse()) {
      const row = this.isFree(lane, s.row) ? s.row : s.row - 1;
      if (this.isFree(lane, row) && !terms.has(row)) terms.set(row, s.term);
    }
    return terms;
  }
  /* Events of the lane between this one and the one before it in the file that the file does not have. */
  missing(lane, e) {
    if (this.told) return 0;
    const all = this.run.laneEvents[lane];
    const i = lastUpTo(all, e);
    return i > 0 ? Math.max(0, this.run.events.tick[e] - this.run.events.tick[all[i - 1]] - 1) : 0;
  }
  /* Of a lane: from which row it has which role and term. */
  segments(lane) {
    const { run } = this, out = [];
    const own = run.laneEvents[lane], next = [];
    for (let i = own.length - 1, row = Infinity; i >= 0; i--) next[i] = row = this.row[own[i]] >= 0 ? this.row[own[i]] : row;
    let last = "", term = -1;
    for (const [n, e] of own.entries()) {
      const role = run.role(lane, e), now = run.termAt(e);
      if (role === last && now === term) continue;
      const i = lastUpTo(this.list, e); /* what is not drawn: below what came before it, above what its node did next */
      const row = Math.min(next[n], i < 0 ? 0 : this.rowsOfList[i] + 1);
      if (out.length && out[out.length - 1].row === row) out.pop();
      out.push({ row, role, term: now, newTerm: now !== (out.length ? out[out.length - 1].term : 0) });
      last = role;
      term = now;
    }
    return out;
  }
}

/* ---- glyphs: shape says what, colour only helps ---- */

const SHAPES = {
  dot: "M-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0 -7 0", small: "M-2.5 0a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0 -5 0",
  square: "M-4 -4H4V4H-4Z", diamond: "M0 -5.5L5.5 0L0 5.5L-5.5 0Z", up: "M0 -6L6 5H-6Z", down: "M0 6L6 -5H-6Z", right: "M-4.5 -5.5L6 0L-4.5 5.5Z",
  star: "M0 -7L2 -2.3L7 -2.2L3 1L4.4 6L0 3.1L-4.4 6L-3 1L-7 -2.2L-2 -2.3Z", cross: "M-5 -5L5 5M5 -5L-5 5", plus: "M-5 0H5M0 -5V5",
  minus: "M-6 0H6", clock: "M-5.5 0a5.5 5.5 0 1 0 11 0a5.5 5.5 0 1 0 -11 0M0 -3.5V0L2.6 1.6", die: "M-5 -5H5V5H-5ZM-2 -2h.01M2 2h.01",
  disk: "M-5 -3a5 2 0 1 0 10 0a5 2 0 1 0 -10 0V3a5 2 0 0 0 10 0V-3", bolt: "M1 -7L-4 1H0L-1 7L4 -1H0Z", cut: "M-6 -4L6 4M-6 4L6 -4M-6 0h12",
};
const GLYPHS = {
  note: ["small", "plain"], disk: ["disk", ""], refused: ["small", "plain"], receive: ["dot", ""], send: ["dot", "full"], write: ["disk", ""],
  draw: ["die", ""], timer: ["clock", ""], configuration: ["diamond", "full"], commit: ["square", ""], apply: ["square", "full"], append: ["plus", ""],
  snapshot: ["disk", "full"], term: ["right", ""], vote: ["diamond", ""], follower: ["down", ""], candidate: ["up", "cand"], truncate: ["minus", "bad"],
  leader: ["star", "lead"], heal: ["plus", "good"], cut: ["cut", "bad"], start: ["right", "good"], end: ["square", "plain"], crash: ["cross", "bad"],
  failed: ["bolt", "bad"], fault: ["bolt", "bad"],
};
function glyph(parent, kind, x, y) {
  const [shape, style] = GLYPHS[kind] || GLYPHS.note;
  if (["plus", "minus", "cut", "cross"].includes(shape)) draw(parent, "circle", { cx: x, cy: y, r: 8, class: "backing" }); /* thin lines vanish on a wide lane */
  return draw(parent, "path", { d: SHAPES[shape], transform: `translate(${x} ${y})`, class: "dot " + style });
}

/* ---- the space-time diagram of one run ---- */

class View {
  constructor(app, run) {
    this.app = app;
    this.run = run;
    this.cursor = Math.max(run.landing, 0);
    this.root = el("div", "view");
    this.heads = el("div", "heads");
    const body = el("div", "body");
    this.rows = el("div", "rows");
    this.rows.tabIndex = 0;
    this.rows.setAttribute("role", "group");
    this.rows.setAttribute("aria-label", "Space-time diagram" + (run.prefix ? " of " + run.prefix.slice(0, 1) : "") + ": arrow keys move by event, with shift by message");
    this.spacer = el("div", "spacer");
    this.svg = draw(this.spacer, "svg", { "aria-hidden": "true" });
    this.rows.append(this.spacer);
    this.overview = el("div", "overview");
    this.overview.setAttribute("aria-hidden", "true");
    this.overview.title = "Overview: click or drag to scroll";
    this.mini = draw(this.overview, "svg", { preserveAspectRatio: "none" });
    body.append(this.rows, this.overview);
    this.root.append(this.heads, body);
    this.rows.addEventListener("scroll", () => { this.heads.scrollLeft = this.rows.scrollLeft; this.later(); }, { passive: true });
    this.rows.addEventListener("click", (event) => this.clicked(event));
    let held = false;
    this.overview.addEventListener("pointerdown", (e) => { held = true; this.overview.setPointerCapture(e.pointerId); this.overviewTo(e); });
    this.overview.addEventListener("pointermove", (e) => { if (held) this.overviewTo(e); });
    this.overview.addEventListener("pointerup", () => { held = false; });
  }
  later() {
    if (this.waiting) return;
    this.waiting = true;
    requestAnimationFrame(() => { this.waiting = false; this.render(); });
  }
  layOut() {
    this.layout = new Layout(this.run, this.app.wanted, this.app.past, this.app.story && this.run.story);
    this.segments = this.run.lanes.map((_, lane) => this.layout.segments(lane));
    this.badges = this.segments.map((segments, lane) => this.layout.badges(lane, segments));
    this.height = this.layout.rows * ROW + ROW;
    this.overview.hidden = this.layout.rows <= 60;
    this.spacer.style.height = this.height + "px";
    this.measure();
    this.renderOverview();
    this.render();
  }
  /* From the left: the times, the lanes, and one column of labels, so that no arrow or badge can cover a label. */
  measure(width) {
    const lanes = this.run.lanes.length, available = width || this.rows.clientWidth;
    this.font = getComputedStyle(this.rows).fontFamily;
    this.narrow = available < 640;
    this.gutter = this.narrow ? 40 : 66;
    this.pitch = Math.floor(Math.min(Math.max((available - this.gutter) * (this.narrow ? .32 : .42) / lanes, 36), 120));
    this.x = this.run.lanes.map((_, i) => Math.round(this.gutter + this.pitch * (i + .5)));
    this.column = this.gutter + this.pitch * lanes;
    this.width = Math.max(available, this.column + LABELS);
    this.spacer.style.minWidth = this.column + LABELS + "px";
  }
  y(row) { return row * ROW + ROW * .75; }
  renderHeads() {
    this.heads.textContent = "";
    this.heads.style.paddingLeft = this.gutter + "px";
    this.heads.style.gridTemplateColumns = `repeat(${this.x.length}, ${this.pitch}px) ${LABELS + 100}px`;
    this.run.lanes.forEach((lane, i) => {
      const head = el("div", "head"), span = el("span");
      const role = this.run.role(i, this.cursor), s = this.run.stateAt(i, this.cursor);
      const term = s >= 0 && !lane.client && this.run.states.term[s] > 0 ? " t" + this.run.states.term[s] : "";
      span.append(el("i", "key " + role), this.pitch >= 110 ? role + term : this.pitch >= 50 ? term : "");
      head.title = lane.name + ": " + role + term;
      head.append(el("strong", "", lane.name), span);
      this.heads.append(head);
    });
    this.heads.scrollLeft = this.rows.scrollLeft;
  }
  render() {
    const isShort = this.overview.hidden;
    const top = isShort ? 0 : Math.max(0, Math.floor(this.rows.scrollTop / ROW) - MARGIN);
    const bottom = isShort ? this.layout.rows : Math.ceil((this.rows.scrollTop + this.rows.clientHeight) / ROW) + MARGIN;
    this.paint(top, bottom);
    this.renderThumb();
  }
  paint(top, bottom) {
    const { svg, run, layout } = this;
    svg.textContent = "";
    const y0 = top * ROW;
    svg.setAttribute("width", this.width);
    svg.setAttribute("height", Math.min((bottom - top + 2) * ROW, this.height - y0));
    svg.style.top = y0 + "px";
    const g = draw(svg, "g", { transform: `translate(0 ${-y0})` });
    const cursorRow = layout.row[this.cursor];
    if (cursorRow >= 0) draw(g, "rect", { x: 0, y: this.y(cursorRow) - ROW / 2, width: this.width, height: ROW, class: "band" });
    this.paintGuides(g, top, bottom);
    this.paintGaps(g, top, bottom);
    this.paintLanes(g, top, bottom);
    this.paintMessages(g, top, bottom);
    this.paintTerms(g, top, bottom);
    this.paintEvents(g, top, bottom);
    this.painted = [top, bottom];
  }
  /* A faint line from each marker to its label. */
  paintGuides(g, top, bottom) {
    let d = "";
    for (let row = top; row <= bottom; row++) {
      const lane = this.layout.laneOfRow[row];
      if (lane >= 0) d += `M${this.x[lane]} ${this.y(row)}H${this.column + 20}`;
    }
    draw(g, "path", { d, class: "guide" });
  }
  paintGaps(g, top, bottom) {
    for (const gap of this.layout.gaps) {
      if (gap.row < top || gap.row > bottom) continue;
      draw(g, "line", { x1: this.gutter, x2: this.column + 20, y1: this.y(gap.row), y2: this.y(gap.row), class: "gapline" });
      this.paintLabel(g, [gap.text], this.y(gap.row), "gaptext");
    }
  }
  paintLanes(g, top, bottom) {
    this.segments.forEach((segments, lane) => {
      segments.forEach((s, i) => {
        const end = i + 1 < segments.length ? segments[i + 1].row : this.layout.rows;
        if (end < top || s.row > bottom) return;
        const x = this.x[lane];
        draw(g, "line", { x1: x, x2: x, y1: this.y(Math.max(s.row, top - 2)), y2: this.y(Math.min(end, bottom + 2)), class: "lane " + s.role });
      });
    });
  }
  paintMessages(g, top, bottom) {
    const { run, layout } = this, m = run.messages;
    for (let i = 0; i < m.from.length; i++) {
      if (!layout.messageShown[i]) continue;
      const from = m.from[i], to = m.to[i];
      const r1 = from >= 0 ? layout.row[from] : layout.row[to] - .4, r2 = to >= 0 ? layout.row[to] : layout.row[from] + .4;
      if (Math.max(r1, r2) < top || Math.min(r1, r2) > bottom) continue;
      this.paintMessage(g, i, r1, r2);
    }
  }
  /* To which side a message goes whose other end has no lane. */
  outward(lane) { return lane >= this.x.length / 2 ? 1 : -1; }
  paintMessage(g, i, r1, r2) {
    const { run } = this, m = run.messages, from = m.from[i], to = m.to[i];
    const a = m.from_lane[i], b = m.to_lane[i];
    const stub = Math.min(this.pitch * .4, 60) * this.outward(from >= 0 ? a : b);
    let x1 = a >= 0 ? this.x[a] : this.x[b] + stub, x2 = b >= 0 ? this.x[b] : this.x[a] + stub;
    if (a === b) x2 = x1 + 20;
    let y1 = this.y(r1), y2 = this.y(r2);
    const cls = [run.groups[m.group[i]].toLowerCase()];
    const lost = m.fate[i] === FATE.lost;
    if (lost) cls.push("lost");
    if (m.delayed[i]) cls.push("delayed");
    if (m.fate[i] === FATE.ended || m.fate[i] === FATE.unseen || from < 0 || to < 0 && !lost) cls.push("open");
    if (from === this.cursor || to === this.cursor) cls.push("chosen");
    if (lost || m.fate[i] === FATE.ended) { x2 = x1 + (x2 - x1) * .45; y2 = y1 + ROW * .8; }
    const faded = !run.events.cone[to >= 0 ? to : from] ? " faded" : "";
    const length = Math.hypot(x2 - x1, y2 - y1) || 1, ux = (x2 - x1) / length, uy = (y2 - y1) / length;
    const gap = to >= 0 ? 5 : 0;
    const tx = x2 - ux * gap, ty = y2 - uy * gap;
    const line = draw(g, "path", { d: `M${x1.toFixed(1)} ${y1}L${tx.toFixed(1)} ${ty.toFixed(1)}`, class: "arrow " + cls.join(" ") + faded });
    draw(line, "title", {}, this.app.messageWords(run, i));
    if (lost) draw(g, "path", { d: SHAPES.cross, transform: `translate(${x2.toFixed(1)} ${y2.toFixed(1)})`, class: "cross" + faded });
    else if (m.fate[i] !== FATE.ended)
      draw(g, "path", { d: `M${tx.toFixed(1)} ${ty.toFixed(1)}l${(-8 * ux - 3.4 * uy).toFixed(1)} ${(-8 * uy + 3.4 * ux).toFixed(1)}l${(6.8 * uy).toFixed(1)} ${(-6.8 * ux).toFixed(1)}Z`,
        class: "tip " + cls[0] + faded });
  }
  /* Labels for an event, from the most complete to the shortest. */
  labels(e) {
    const { run } = this, m = run.messages;
    const text = run.kind(e) === "candidate" && run.termAt(e) ? "is candidate of term " + run.termAt(e) : run.text(e);
    const sent = run.byEvent[e].find((i) => this.layout.messageShown[i] && m.from[i] === e);
    const brief = text.replace(/ (?:in|of) term (\d+)/g, " t$1").replace(/\(term (\d+)\)/g, "t$1").replace(/, leaderCommit \d+/, "");
    const labels = [text, brief, brief.replace(/; .*/, ""), brief.replace(/[;,:] .*/, "")];
    if (["send", "receive"].includes(run.kind(e))) labels.push(text.split(" ", 2).join(" "));
    let fate = "";
    if (sent !== undefined && m.fate[sent] === FATE.lost) fate = " (lost)";
    else if (sent !== undefined && m.delayed[sent]) fate = " (took " + duration(m.took[sent]) + ")";
    const prefix = run.events.lane[e] < 0 ? "drd fault: " : run.marks.get(e) === "cause" ? "cause: " : "";
    return labels.map((label) => prefix + label + fate);
  }
  /* The lines of a text that is wrapped between words. A word that is wider than a line is split. */
  wrap(text, room, font) {
    const { ruler } = this.app, lines = [""], fits = (line) => ruler.measureText(line).width <= room;
    ruler.font = font;
    for (const word of text.split(" ")) {
      const last = lines.length - 1, joined = lines[last] ? lines[last] + " " + word : word;
      if (fits(joined)) lines[last] = joined;
      else if (fits(word)) lines.push(word);
      else for (const c of " " + word) if (fits(lines.at(-1) + c)) lines[lines.length - 1] += c; else lines.push(c);
      if (lines.length > 2) break;
    }
    return lines;
  }
  /* A row has room for one line, or for two smaller ones. Only the labels after the second leave out a clause. */
  paintLabel(parent, labels, y, className) {
    const x = this.column + 26, room = this.width - x - 4, weight = className.includes("strong") ? "650 " : "";
    const wrap = (label, size) => this.wrap(label, room, weight + size + "px " + this.font);
    const single = labels.slice(0, 2).find((label) => wrap(label, this.narrow ? 11 : 12).length === 1);
    const isSmall = this.narrow || single === undefined;
    let lines = single !== undefined ? [single] : wrap(labels.find((label) => wrap(label, 11).length <= 2) ?? labels.at(-1), 11);
    if (lines.length > 2) lines = [lines[0], lines[1].slice(0, -2) + "…"];
    lines.forEach((line, i) => draw(parent, "text", { x, y: y + (lines.length > 1 ? 11 * i - 2 : 4), class: "words " + className + (isSmall ? " small" : "") }, line));
  }
  paintTerms(g, top, bottom) {
    this.badges.forEach((terms, lane) => {
      for (const [row, term] of terms) {
        if (row < top || row > bottom) continue;
        const x = this.x[lane], w = 16 + 6.5 * String(term).length;
        draw(g, "rect", { x: x - w / 2, y: this.y(row) - 7, width: w, height: 14, rx: 7, class: "pill " + this.run.termClass(term) });
        draw(g, "text", { x, y: this.y(row) + 3.5, class: "pilltext" }, "t" + term);
      }
    });
  }
  paintEvents(g, top, bottom) {
    const { run, layout } = this;
    let lastTime = -1e9, lastClock = "";
    const first = lastUpTo(layout.rowsOfList, top - 1) + 1;
    for (let i = first; i < layout.list.length; i++) {
      const e = layout.list[i], row = layout.row[e];
      if (row > bottom) break;
      const clock = this.narrow ? (run.events.time[e] / 1e6).toFixed(2) + "s" : (run.events.time[e] / 1e6).toFixed(4) + " s";
      if (row - lastTime >= 3 && clock !== lastClock) {
        lastClock = clock;
        draw(g, "text", { x: 6, y: this.y(row) + 4, class: "time" }, clock);
        lastTime = row;
      }
      this.paintEvent(g, e, row);
    }
  }
  paintEvent(g, e, row) {
    const { run } = this, lane = run.events.lane[e], kind = run.kind(e), y = this.y(row);
    const step = run.stepOf.get(e), mark = run.marks.get(e) || "";
    const faded = run.events.cone[e] || step !== undefined || mark ? "" : " faded";
    const node = draw(g, "g", { class: "event-mark" + faded });
    const x = lane < 0 ? this.gutter + 10 : this.x[lane];
    draw(node, "title", {}, run.name(e) + "  " + duration(run.events.time[e]) + "\n" + run.text(e));
    if (lane < 0) draw(node, "path", { d: `M${this.gutter} ${y}H${this.column + 20}`, class: "fault" });
    else glyph(node, kind, x, y);
    if (this.app.isApart(run.number, e)) draw(node, "path", { d: "M-9 -8H-12V8H-9M9 -8H12V8H9", transform: `translate(${x} ${y})`, class: "apart" });
    if (e === this.cursor) draw(node, "circle", { cx: x, cy: y, r: 10, class: "ring" });
    if (step !== undefined) {
      draw(node, "circle", { cx: this.column + 12, cy: y, r: 9.5, class: "stepdot " + mark });
      draw(node, "text", { x: this.column + 12, y: y + 4, class: "steptext" }, step + 1);
    }
    this.paintLabel(node, this.labels(e), y, step !== undefined || mark || lane < 0 ? "strong " + mark : "");
  }
  renderOverview() {
    const { mini, run, layout } = this;
    const lanes = run.lanes.length, W = 100, H = 1000, scale = H / Math.max(layout.rows, 1);
    mini.textContent = "";
    mini.setAttribute("viewBox", `0 0 ${W} ${H}`);
    const x = (lane) => 14 + (W - 28) * (lanes > 1 ? lane / (lanes - 1) : .5);
    this.segments.forEach((segments, lane) => {
      const paths = {};
      segments.forEach((s, i) => {
        const end = i + 1 < segments.length ? segments[i + 1].row : layout.rows;
        paths[s.role] = (paths[s.role] || "") + `M${x(lane).toFixed(1)} ${(s.row * scale).toFixed(1)}V${(end * scale).toFixed(1)}`;
      });
      for (const role in paths) draw(mini, "path", { d: paths[role], class: "mini " + role, "vector-effect": "non-scaling-stroke" });
    });
    let ticks = "", bad = "";
    for (const e of layout.list) {
      const lane = run.events.lane[e], y = (layout.row[e] * scale).toFixed(1);
      if (run.marks.has(e) && lane >= 0) bad += `M${(x(lane) - 7).toFixed(1)} ${y}h14`;
      else if (run.stepOf.has(e) && lane >= 0) ticks += `M${(x(lane) - 7).toFixed(1)} ${y}h14`;
      else if (lane < 0) bad += `M2 ${y}h6`;
    }
    draw(mini, "path", { d: ticks, class: "minimark", "vector-effect": "non-scaling-stroke" });
    draw(mini, "path", { d: bad, class: "minimark bad", "vector-effect": "non-scaling-stroke" });
    this.thumb = draw(mini, "rect", { x: 1, width: W - 2, class: "thumb", "vector-effect": "non-scaling-stroke" });
    this.miniCursor = draw(mini, "line", { x1: 0, x2: W, class: "minicursor", "vector-effect": "non-scaling-stroke" });
    this.miniScale = scale;
  }
  renderThumb() {
    if (!this.thumb) return;
    const per = this.miniScale / ROW;
    this.thumb.setAttribute("y", (this.rows.scrollTop * per).toFixed(1));
    this.thumb.setAttribute("height", Math.max(6, this.rows.clientHeight * per).toFixed(1));
    const y = (Math.max(this.layout.row[this.cursor], 0) * this.miniScale).toFixed(1);
    this.miniCursor.setAttribute("y1", y);
    this.miniCursor.setAttribute("y2", y);
  }
  overviewTo(event) {
    const box = this.overview.getBoundingClientRect();
    const part = Math.min(Math.max((event.clientY - box.top) / box.height, 0), 1);
    this.rows.scrollTop = part * this.height - this.rows.clientHeight / 2;
  }
  clicked(event) {
    const row = Math.round((event.clientY - this.spacer.getBoundingClientRect().top - this.y(0)) / ROW);
    const i = lastUpTo(this.layout.rowsOfList, row);
    if (this.layout.rowsOfList[i] === row) this.app.go(this.run.number, this.layout.list[i], { keep: true });
  }
  reveal() {
    const row = this.layout.row[this.cursor];
    const y = row >= 0 ? this.y(row) : this.y(this.layout.rowsOfList[Math.max(lastUpTo(this.layout.list, this.cursor), 0)] || 0);
    const { scrollTop, clientHeight } = this.rows;
    if (y < scrollTop + 3 * ROW || y > scrollTop + clientHeight - 4 * ROW) this.rows.scrollTop = y - clientHeight * .45;
  }
}

/* ---- the log grid ---- */

class Grid {
  constructor(runs, place) {
    this.runs = runs;
    this.columns = [];
    runs.forEach((run) => run.lanes.forEach((lane, i) => { if (!lane.client) this.columns.push({ run, lane: i }); }));
    const logs = runs.map((r) => r.log).filter((l) => l.last);
    this.first = Math.min(...logs.map((l) => l.first));
    this.last = Math.max(...logs.map((l) => l.last));
    if (!logs.length || !this.columns.length) return;
    if (this.last - this.first > 1000) { /* logs that have no index in common: those of the first run */
      this.runs = runs = [runs.find((r) => r.log.last)];
      this.columns = this.columns.filter((c) => c.run === runs[0]);
      this.first = runs[0].log.first;
      this.last = runs[0].log.last;
    }
    this.changes = this.columns.map(({ run, lane }) => {
      const list = [];
      run.log.lane.forEach((l, i) => { if (l === lane) list.push(i); });
      return list;
    });
    this.box = el("div", "grid");
    this.box.tabIndex = 0;
    this.box.setAttribute("role", "region");
    this.box.setAttribute("aria-label", "Logs of all nodes by index, at the cursor");
    this.build();
    const at = el("div", "at");
    this.states = el("div", "states");
    at.append(this.box, this.states);
    place.classList.remove("columns");
    place.replaceChildren(at);
  }
  build() {
    const table = el("table"), head = el("tr"), body = el("tbody");
    const corner = el("th", "", "index");
    corner.scope = "col";
    head.append(corner);
    for (const { run, lane } of this.columns) {
      const th = el("th", "", run.prefix + run.lanes[lane].name);
      th.scope = "col";
      head.append(th);
    }
    const thead = el("thead");
    thead.append(head);
    this.rows = [];
    for (let index = this.first; index <= this.last; index++) {
      const tr = el("tr"), th = el("th", "", index);
      th.scope = "row";
      tr.append(th);
      const cells = this.columns.map(() => { const td = el("td"); tr.append(td); return td; });
      body.append(tr);
      this.rows.push({ tr, th, cells, index });
    }
    table.append(thead, body);
    this.box.append(table);
    this.shown = this.columns.map(() => new Map());
    this.outlined = new Set(); /* cells that the event at the cursor changed */
  }
  /* The cells of a column at a cursor: row to change. */
  at(column, cursor) {
    const { run } = this.columns[column], cells = new Map(), offset = run.log.first - this.first;
    for (const i of this.changes[column]) {
      if (run.log.event[i] > cursor) break;
      cells.set(run.log.row[i] + offset, i);
    }
    return cells;
  }
  render(cursors) {
    if (!this.rows) return;
    const now = this.columns.map((c, i) => this.at(i, cursors[c.run.number]));
    const outlined = new Set();
    this.columns.forEach((c, i) => {
      const cursor = cursors[c.run.number];
      for (const row of new Set([...now[i].keys(), ...this.shown[i].keys()])) {
        const change = now[i].get(row), fresh = change !== undefined && c.run.log.event[change] === cursor, key = i + " " + row;
        if (fresh) outlined.add(key);
        if (change !== this.shown[i].get(row) || fresh || this.outlined.has(key)) this.renderCell(c.run, i, row, change, cursor);
      }
      this.shown[i] = now[i];
    });
    this.outlined = outlined;
    this.markRows(now);
  }
  renderCell(run, column, row, change, cursor) {
    const td = this.rows[row].cells[column];
    td.textContent = "";
    td.className = "";
    const entry = change === undefined ? -1 : run.log.entry[change], flags = change === undefined ? 0 : run.log.flags[change];
    if (entry < 0) {
      td.className = "unknown";
      td.textContent = flags & 4 ? "in a snapshot" : "·";
      return;
    }
    const term = run.log.entries[entry][1], words = this.entryWords(run, entry);
    td.className = run.termClass(term) + (flags & 1 ? " committed" : "") + (flags & 2 ? " applied" : "") + (run.log.event[change] === cursor ? " fresh" : "");
    const mark = flags & 2 ? "●" : flags & 1 ? "✓" : "";
    if (mark) {
      const m = el("span", "mark", mark);
      m.title = flags & 2 ? "committed and applied" : "committed";
      m.setAttribute("role", "img");
      m.setAttribute("aria-label", m.title);
      td.append(m);
    }
    td.append(el("span", "term", term), document.createTextNode(" " + words));
    td.title = "index " + this.rows[row].index + ", term " + term + ": " + words;
    if (this.rows[row].index === run.log.divergent) this.addReplaced(run, td, column, change);
  }
  entryWords(run, entry) {
    const [, , type, text, digest] = run.log.entries[entry];
    return type === "m" ? "members" : type === "n" ? "no-op" : run.texts[text] || (digest ? "#" + digest : "entry");
  }
  /* The logs may agree again when the violation shows, because one of its entries was overwritten. */
  addReplaced(run, td, column, change) {
    const { log } = run, term = (i) => log.entries[log.entry[i]][1];
    const isOther = (i) => i < change && log.row[i] === log.row[change] && log.entry[i] >= 0 && log.entry[i] !== log.entry[change];
    const old = this.changes[column].filter(isOther).pop();
    if (old !== undefined) td.append(el("div", "replaced", "was " + term(old) + " " + this.entryWords(run, log.entry[old])));
  }
  markRows(now) {
    const finding = new Set(this.runs.map((r) => r.log.divergent));
    this.rows.forEach((row, r) => {
      const seen = new Set();
      this.columns.forEach((c, i) => {
        const change = now[i].get(r);
        const entry = change === undefined ? -1 : c.run.log.entry[change];
        if (entry >= 0) {
          const e = c.run.log.entries[entry];
          seen.add(this.runs.length > 1 ? e[1] + " " + (e[2] === "m" ? e[2] : c.run.texts[e[3]]) : /* ports differ from run to run */
            c.run.number + " " + e[1] + " " + (e[4] || ""));
        }
      });
      const terms = new Set([...seen].map((s) => s.split(" ").slice(0, 2).join(" ")));
      const differs = this.runs.length > 1 ? seen.size > 1 : terms.size > 1 || (seen.size > 1 && finding.has(row.index));
      const divergent = finding.has(row.index);
      const far = Math.abs(row.index - (this.runs[0].log.divergent || row.index)) > 20;
      const name = (differs ? "differs " : "") + (divergent ? "divergent" : "") + (far ? " far" : "");
      if (row.name === name) return; /* of hundreds of rows few change */
      row.name = name;
      row.tr.className = name;
      row.th.textContent = (divergent ? "✗ " : differs ? "≠ " : "") + row.index;
    });
  }
  /* An index just before the end of the logs at the cursor. Later rows are still empty. */
  end() {
    return this.rows ? this.first + Math.max(0, ...this.shown.flatMap((cells) => [...cells.keys()].map((row) => row - 3))) : 0;
  }
  reveal(index) {
    const row = this.rows && this.rows[index - this.first];
    if (row) this.box.scrollTop = row.tr.offsetTop - this.box.clientHeight / 2 + 30;
  }
  hint() {
    const [run] = this.runs, { log } = run;
    const all = log.highest > log.last || log.first > 1;
    return (log.divergent ? (run.findings.some((f) => f.first && f.index === log.divergent) ? "The violation is" : "The logs first differ") + " at index " + log.divergent + " (✗)." : this.columns.length > 1 ? "The logs agree at every index." : "") +
      " Each cell has the term and the entry: ✓\u00a0committed, ●\u00a0applied." + (all ? " Showing index " + count(this.first) + " to " + count(this.last) + " of " + count(log.highest) + "." : "");
  }
}

/* ---- the page ---- */

class App {
  constructor(file) {
    this.file = file;
    this.runs = file.runs.map((data, i) => new Run(data, i, file));
    const few = (g) => this.runs.every((r) => r.events.group.reduce((n, x) => n + (x === g), 0) <= 40);
    this.wanted = file.groups.map((name, g) => !["Heartbeats", "Disk", "Other"].includes(name) || (name === "Disk" && few(g)));
    this.past = false;
    this.ruler = el("canvas").getContext("2d");
    this.story = this.runs.every((r) => r.steps.some((e) => e >= 0));
    this.active = 0;
    this.pairs = [new Map(), new Map()];
    this.apart = [new Set(), new Set()];
    if (file.diff) this.readDiff(file.diff);
    this.views = this.runs.map((run) => new View(this, run));
    this.grid = new Grid(this.runs, $("grid") || el("div"));
    this.panel = el("aside", "panel");
    this.panel.setAttribute("aria-label", "At the cursor");
    this.buildTools();
    this.buildBar();
    this.buildHelp();
    for (const id of ["stage", "tools", "legend", "bar"]) $(id).hidden = false;
    $("stage").append(...this.views.map((v) => v.root), this.panel);
    if ($("grid-hint")) $("grid-hint").textContent = this.grid.hint();
    this.layOut();
    this.listen();
    const target = this.fromHash();
    if (target) this.go(target.run, target.event, { page: true });
    else this.go(this.firstApart && this.firstApart[0] < 0 && this.firstApart[1] >= 0 ? 1 : 0, this.views[this.firstApart && this.firstApart[0] < 0 && this.firstApart[1] >= 0 ? 1 : 0].cursor, { silent: true });
    this.views.forEach((v) => v.reveal());
    this.grid.reveal(this.runs[0].log.divergent || this.grid.end());
    document.body.dataset.ready = "true";
    performance.mark("ready");
  }
  readDiff(diff) {
    for (let i = 0; i < diff.pairs.length; i += 2) {
      this.pairs[0].set(diff.pairs[i], diff.pairs[i + 1]);
      this.pairs[1].set(diff.pairs[i + 1], diff.pairs[i]);
    }
    this.pairKeys = this.pairs.map((m) => [...m.keys()].sort((a, b) => a - b));
    this.apart = diff.apart.map((list) => new Set(list));
    this.ends = this.runs.map((r) => Math.max(r.landing, 0));
    diff.first.forEach((e, i) => { if (e >= 0) this.runs[i].landing = e; });
    this.firstApart = diff.first;
  }
  isApart(number, e) { return this.apart[number].has(e); }
  get run() { return this.runs[this.active]; }
  get view() { return this.views[this.active]; }

  /* --- words --- */
  messageWords(run, i) {
    const m = run.messages, end = (e, lane) => e >= 0 ? run.name(e) : lane >= 0 ? run.lanes[lane].name : run.texts[m.peer[i]] || "a node that is not recorded";
    const how = m.fate[i] === FATE.lost ? ", never received" : m.fate[i] === FATE.ended ? ", on its way when the recording ended" : m.fate[i] === FATE.unseen ? ", its receiver is not recorded" :
      m.from[i] < 0 ? ", its sending is not in this file" : m.to[i] < 0 ? ", its receipt is not in this file" : ", took " + duration(m.took[i]) + (m.delayed[i] ? " (delayed)" : "");
    return run.texts[m.label[i]] + ": " + end(m.from[i], m.from_lane[i]) + " → " + end(m.to[i], m.to_lane[i]) + how;
  }

  /* --- the cursor --- */
  go(number, event, options = {}) {
    if (event < 0 || event >= this.runs[number].count) return;
    this.active = number;
    const view = this.view;
    view.cursor = event;
    this.follow(number, event);
    if (!view.layout.shown[event] && this.story) this.tell(false);
    if (!view.layout.shown[event]) { /* filtered: shown from now on */
      this.wanted[this.run.events.group[event]] = true;
      this.past = false;
      this.layOut();
    }
    for (const v of this.views) {
      if (!options.keep || v !== view) v.reveal();
      v.render();
      v.renderHeads();
    }
    /* Two runs open where they parted: there the logs do not differ yet. Until the cursor moves they are those of the end. */
    const cursors = options.silent && this.ends || this.views.map((v) => v.cursor);
    this.renderPanel(cursors);
    this.grid.render(cursors);
    this.renderBar();
    this.markStep();
    if (!options.silent) {
      const name = "#" + this.run.prefix + encodeURIComponent(this.run.name(event)).replace(/%40/g, "@");
      if (decodeURIComponent(location.hash) !== decodeURIComponent(name)) history.replaceState(null, "", name);
      $("said").textContent = this.run.prefix + this.run.name(event) + ": " + this.run.text(event);
    }
    if (options.page) $("space").scrollIntoView({ block: "start" });
  }
  tell(story) { this.story = story; this.layOut(); }
  layOut() {
    this.views.forEach((v) => v.layOut());
    this.buildLegend();
    this.syncTools();
  }
  /* In the other run: the event that is the same one, or the last before it that both have. */
  follow(number, event) {
    if (!this.pairKeys) return;
    const keys = this.pairKeys[number], i = lastUpTo(keys, event);
    if (i >= 0) this.views[1 - number].cursor = this.pairs[number].get(keys[i]);
  }
  markStep() {
    document.querySelectorAll(".step").forEach((li) => {
      const run = Number(li.dataset.run), here = this.runs[run].steps[Number(li.dataset.step)] === this.views[run].cursor;
      li.classList.toggle("here", here);
      if (here) li.setAttribute("aria-current", "step"); else li.removeAttribute("aria-current");
    });
  }
  /* The next event of the list in view for which `test` holds. */
  next(direction, test) {
    const { list } = this.view.layout;
    let i = lastUpTo(list, this.view.cursor);
    if (direction > 0) i++; else if (list[i] === this.view.cursor) i--;
    for (; i >= 0 && i < list.length; i += direction)
      if (!test || test(list[i])) return this.go(this.active, list[i]);
    this.say("Nothing further " + (direction > 0 ? "down" : "up"));
  }
  isMessage(e) { return this.run.byEvent[e].some((m) => this.view.layout.messageShown[m]); }
  divergences() {
    const set = new Set(this.apart[this.active]);
    for (const f of this.run.findings) f.events.forEach((e) => { if (e >= 0) set.add(e); });
    if (this.run.cause >= 0) set.add(this.run.cause);
    return [...set].sort((a, b) => a - b);
  }
  nextDivergence(direction) {
    const list = this.divergences();
    if (!list.length) return this.say("No divergence in this run");
    const cursor = this.view.cursor;
    const found = direction > 0 ? list.find((e) => e > cursor) : [...list].reverse().find((e) => e < cursor);
    this.go(this.active, found === undefined ? (direction > 0 ? list[0] : list[list.length - 1]) : found);
    const index = this.run.log.divergent;
    if (index) this.grid.reveal(index);
  }
  nextStep(direction) {
    const list = this.run.steps.filter((e) => e >= 0).sort((a, b) => a - b);
    const found = direction > 0 ? list.find((e) => e > this.view.cursor) : [...list].reverse().find((e) => e < this.view.cursor);
    if (found !== undefined) this.go(this.active, found);
  }
  say(words) { $("said").textContent = words; this.status.textContent = words; }

  /* --- the panel at the right --- */
  renderPanel(cursors) {
    const { run, view } = this, e = view.cursor;
    this.panel.textContent = "";
    const title = el("h3");
    title.append(this.link(run, e), document.createTextNode("  " + run.kind(e)));
    this.panel.append(title, el("p", "", run.text(e)));
    const list = el("dl");
    const put = (name, value) => { const dd = el("dd"); dd.append(value); list.append(el("dt", "", name), dd); };
    put("time", (run.events.time[e] / 1e6).toFixed(6) + " s");
    if (run.events.step[e]) put("step", run.texts[run.events.step[e]]);
    if (run.stepOf.has(e)) put("chain", "step " + (run.stepOf.get(e) + 1));
    if (!run.events.cone[e]) put("order", "not before the violation");
    for (const m of run.byEvent[e]) {
      const out = run.messages.from[m] === e, other = out ? run.messages.to[m] : run.messages.from[m];
      const value = el("span");
      if (other >= 0) value.append(this.link(run, other), document.createTextNode(" "));
      value.append(document.createTextNode(this.messageWords(run, m)));
      put(out ? "sent" : "received", value);
    }
    this.panel.append(list, ...this.runs.map((r, i) => this.stateTable(r, this.views[i].cursor, true)));
    if (this.grid.states) this.grid.states.replaceChildren(...this.runs.map((r, i) => this.stateTable(r, cursors[i])));
    if (this.grid.states && this.runs.length === 1) this.grid.states.append(this.stepList(run, e));
  }
  stepList(run, cursor) {
    const list = el("ul", "last-steps");
    list.setAttribute("aria-label", "The last steps up to the cursor");
    for (const { event, text } of run.stepsBefore(cursor, 5, this.wanted)) {
      const row = el("li", run.events.step[event] === run.events.step[cursor] ? "present" : "");
      const link = this.link(run, event), [name] = text.match(/^.*?@[\d.]+/) || [""];
      link.textContent = name;
      row.append(link, document.createTextNode(text.slice(name.length)));
      list.append(row);
    }
    return list;
  }
  stateTable(run, cursor, small) {
    const table = el("table", small ? "small" : ""), head = el("tr");
    table.append(el("caption", "", "Each node at " + run.prefix + run.name(cursor)));
    for (const name of ["node", "role", "term", "vote", "last", "commit", "applied"]) {
      if (small && name === "role") continue;
      const th = el("th", "", name);
      th.scope = "col";
      head.append(th);
    }
    const thead = el("thead"), body = el("tbody");
    thead.append(head);
    run.lanes.forEach((lane, i) => {
      if (lane.client) return;
      const tr = el("tr"), th = el("th", "", lane.name), s = run.stateAt(i, cursor), role = run.role(i, cursor), st = run.states;
      th.scope = "row";
      const place = small ? th : el("td"); /* in little room the colour says it to the eye */
      place.prepend(el("i", "key " + role), el("span", small ? "hidden-text" : "", role + (small ? " " : "")));
      place.title = role;
      tr.append(th);
      if (!small) tr.append(place);
      const cell = (text, cls) => tr.append(el("td", cls || "", s < 0 ? "?" : text));
      cell(st.term[s] || "–", s < 0 ? "" : run.termClass(st.term[s]));
      cell(st.vote[s] || "–");
      cell(st.last[s] || "–");
      cell(st.commit[s] || "–");
      cell(st.applied[s] || "–");
      body.append(tr);
    });
    table.append(thead, body);
    return table;
  }
  link(run, e) {
    const a = el("a", "event", run.prefix + run.name(e));
    a.href = "#" + run.prefix + encodeURIComponent(run.name(e)).replace(/%40/g, "@");
    return a;
  }

  /* --- tools above the diagram --- */
  buildTools() {
    const set = this.filters = el("fieldset");
    set.append(el("legend", "hidden-text", "Show"));
    const numbers = this.file.groups.map((_, g) => this.runs.reduce((sum, r) => sum + r.events.group.reduce((n, x) => n + (x === g), 0), 0));
    this.boxes = this.file.groups.map((name, g) => {
      const label = el("label"), box = el("input");
      box.type = "checkbox";
      box.checked = this.wanted[g];
      box.dataset.group = name;
      box.addEventListener("change", () => { this.wanted[g] = box.checked; this.refilter(); });
      label.append(box, document.createTextNode(name + " "), el("span", "label", count(numbers[g])));
      if (numbers[g]) set.append(label);
      return box;
    });
    const label = el("label");
    this.pastBox = el("input");
    this.pastBox.type = "checkbox";
    this.pastBox.addEventListener("change", () => { this.past = this.pastBox.checked; this.refilter(); });
    label.append(this.pastBox, document.createTextNode("only what led to the violation"));
    if (this.runs.some((r) => r.events.cone.some((c) => !c))) set.append(label);
    const form = el("form");
    form.setAttribute("role", "search");
    this.search = el("input");
    this.search.type = "search";
    this.search.placeholder = "Search (/): n1@317, leader …";
    this.search.setAttribute("aria-label", "Search events");
    this.search.addEventListener("keydown", (e) => {
      if (e.key === "Escape") this.search.blur();
      if (e.key === "Enter") { e.preventDefault(); this.find(e.shiftKey ? -1 : 1); }
    });
    form.addEventListener("submit", (e) => { e.preventDefault(); });
    form.append(this.search);
    this.status = el("span", "label");
    $("tools").append(this.buildChoice(), form, this.status, set);
    this.syncTools();
  }
  /* The chain alone, or all there is. */
  buildChoice() {
    const choice = el("fieldset", "choice");
    choice.append(el("legend", "hidden-text", "In view"));
    this.choices = [["The chain", true], ["All events", false]].map(([words, story]) => {
      const label = el("label"), radio = el("input");
      radio.type = "radio";
      radio.name = "view";
      radio.dataset.story = story;
      radio.addEventListener("change", () => { this.story = story; this.refilter(); });
      label.append(radio, el("span", "", words));
      choice.append(label);
      return radio;
    });
    choice.hidden = !this.runs.some((r) => r.steps.some((e) => e >= 0));
    return choice;
  }
  syncTools() {
    this.choices.forEach((radio) => { radio.checked = radio.dataset.story === String(this.story); });
    this.filters.hidden = this.story;
    this.countShown();
    this.boxes.forEach((box, g) => { box.checked = this.wanted[g]; });
    this.pastBox.checked = this.past;
  }
  countShown() {
    if (!this.views[0].layout) return;
    const shown = this.views.reduce((n, v) => n + v.layout.list.length, 0), all = this.runs.reduce((n, r) => n + r.count, 0);
    this.status.textContent = count(shown) + " of " + count(all) + " events in view";
  }
  refilter() {
    this.layOut();
    this.views.forEach((v) => { v.reveal(); v.render(); v.renderHeads(); });
    this.renderBar();
  }
  find(direction) {
    const words = this.search.value.trim().toLowerCase();
    if (!words) return;
    const exact = /^(?:([ab]):)?(.+@\d+)$/i.exec(this.search.value.trim());
    const run = this.run, n = run.count;
    if (exact) {
      const found = run.find(exact[2]);
      if (found) { this.go(this.active, found.event); return this.say(found.exact ? "" : "That event is not in this file; this is the one before it"); }
    }
    const hits = [];
    for (let e = 0; e < n; e++)
      if ((run.name(e) + " " + run.kind(e) + " " + run.text(e)).toLowerCase().includes(words)) hits.push(e);
    if (!hits.length) return this.say("Nothing found");
    const cursor = this.view.cursor;
    let hit = direction > 0 ? hits.find((e) => e > cursor) : [...hits].reverse().find((e) => e < cursor);
    if (hit === undefined) hit = direction > 0 ? hits[0] : hits[hits.length - 1];
    this.go(this.active, hit);
    this.say(count(hits.indexOf(hit) + 1) + " of " + count(hits.length) + " found");
  }

  /* --- the bar at the bottom --- */
  buildBar() {
    const bar = $("bar"), button = (words, title, fn) => {
      const b = el("button", "", words);
      b.type = "button";
      b.title = title;
      b.setAttribute("aria-label", title);
      b.addEventListener("click", fn);
      return b;
    };
    const buttons = el("div", "buttons"), further = button("✗ next", "Next divergence (d)", () => this.nextDivergence(1));
    further.hidden = !this.runs.some((r, i) => r.marks.size || this.apart[i].size);
    buttons.append(button("◀", "Previous event (left arrow)", () => this.next(-1)), button("▶", "Next event (right arrow)", () => this.next(1)),
      further, button("?", "Help (?)", () => $("help").showModal()));
    this.range = el("input");
    this.range.type = "range";
    this.range.min = 0;
    this.range.setAttribute("aria-label", "Event");
    this.range.addEventListener("input", () => this.go(this.active, this.view.layout.list[Number(this.range.value)]));
    this.now = el("span", "now");
    bar.append(this.range, this.now, buttons);
  }
  renderBar() {
    const { list } = this.view.layout, e = this.view.cursor, i = Math.max(lastUpTo(list, e), 0);
    this.range.max = Math.max(list.length - 1, 0);
    this.range.value = i;
    const words = this.run.prefix + this.run.name(e) + ": " + this.run.text(e);
    this.range.setAttribute("aria-valuetext", words);
    this.now.textContent = "";
    this.now.append(this.link(this.run, e), document.createTextNode(" " + this.run.text(e)));
    this.now.title = words;
  }
  buildHelp() {
    const keys = [["←  →", "previous, next event"], ["Shift + ←  →", "previous, next message"], ["[  ]", "previous, next step of the chain"], ["d  D", "next, previous divergence"],
      ["Home  End", "first, last event"], ["/", "search; Enter for the next hit"], ["?", "this help"]];
    if (this.runs.length > 1) keys.push(["t", "switch between A and B"]);
    const list = el("dl"), title = el("h2", "", "Keys"), close = el("button", "", "Close");
    title.id = "help-title";
    for (const [key, words] of keys) {
      const dt = el("dt");
      key.split("  ").forEach((k, i) => { if (i) dt.append(" "); dt.append(el("kbd", "", k)); });
      list.append(dt, el("dd", "", words));
    }
    close.type = "button";
    close.addEventListener("click", () => $("help").close());
    $("help").append(title, list, el("p", "", "Click an event or a step of the chain to move the cursor there. The URL of this page links to the event at the cursor."), close);
  }
  buildLegend() {
    const seen = new Set(this.views.flatMap((v) => v.layout.list.map((e) => v.run.kind(e)))), legend = $("legend");
    legend.textContent = "";
    const add = (words, fn) => {
      const span = el("span"), svg = draw(span, "svg", { viewBox: "0 0 34 14", "aria-hidden": "true" });
      fn(svg);
      span.append(words);
      legend.append(span);
    };
    const line = (cls) => (svg) => draw(svg, "line", { x1: 17, x2: 17, y1: 0, y2: 14, class: "lane " + cls });
    add("follower", line("follower"));
    add("candidate", line("candidate"));
    add("leader", line("leader"));
    add("not running", line("down"));
    add("message", (svg) => { draw(svg, "path", { d: "M2 7H26", class: "arrow" }); draw(svg, "path", { d: "M32 7l-8 -3.4v6.8Z", class: "tip" }); });
    add("lost", (svg) => { draw(svg, "path", { d: "M2 7H24", class: "arrow lost" }); draw(svg, "path", { d: SHAPES.cross, transform: "translate(26 7)", class: "cross" }); });
    add("delayed", (svg) => draw(svg, "path", { d: "M2 7H32", class: "arrow delayed" }));
    const names = { candidate: "becomes candidate", leader: "becomes leader", vote: "votes", append: "appends", truncate: "truncates its log", commit: "commits", apply: "applies",
      disk: "on disk", timer: "timer fires", draw: "random number", cut: "partitioned", heal: "healed", crash: "crashes", start: "starts" };
    for (const kind in names) if (seen.has(kind)) add(names[kind], (svg) => glyph(svg, kind, 17, 7));
  }

  /* --- keys, links, copying --- */
  fromHash() {
    let text;
    try { text = decodeURIComponent(location.hash.slice(1)); } catch (error) { return null; }
    const two = this.runs.length > 1 && /^[AB]:/.test(text);
    const run = two ? "AB".indexOf(text[0]) : 0;
    const found = text.includes("@") ? this.runs[run].find(two ? text.slice(2) : text) : null;
    return found ? { run, event: found.event, exact: found.exact } : null;
  }
  listen() {
    addEventListener("hashchange", () => {
      const target = this.fromHash();
      if (!target) return;
      this.go(target.run, target.event, { page: true });
      if (!target.exact) this.say("That event is not in this file; this is the one before it");
    });
    document.addEventListener("click", (event) => {
      const a = event.target.closest && event.target.closest("a.event");
      if (!a) return;
      event.preventDefault();
      history.replaceState(null, "", a.getAttribute("href"));
      const target = this.fromHash();
      if (target) this.go(target.run, target.event, { page: !a.closest("#space, #bar") });
      if (target && !target.exact) this.say("That event is not in this file; this is the one before it");
    });
    document.addEventListener("keydown", (event) => this.key(event));
    addEventListener("resize", () => this.views.forEach((v) => { v.measure(); v.render(); v.renderHeads(); }));
    /* The bar moves the cursor, so it is shown only with a section that follows the cursor. */
    const visible = new Set(), observer = new IntersectionObserver((entries) => {
      for (const e of entries) if (e.isIntersecting) visible.add(e.target); else visible.delete(e.target);
      $("bar").classList.toggle("away", !visible.size);
    });
    document.querySelectorAll("#logs, #space, #chain").forEach((section) => observer.observe(section));
    addEventListener("beforeprint", () => this.print(true));
    addEventListener("afterprint", () => this.print(false));
  }
  key(event) {
    const field = event.target.matches && event.target.matches("input[type=search], textarea");
    if (field || event.ctrlKey || event.metaKey || event.altKey || $("help").open) return;
    const diagram = this.views.some((v) => v.rows === event.target);
    const actions = {
      ArrowRight: () => this.next(1, event.shiftKey && ((e) => this.isMessage(e))), ArrowLeft: () => this.next(-1, event.shiftKey && ((e) => this.isMessage(e))),
      d: () => this.nextDivergence(1), D: () => this.nextDivergence(-1), "]": () => this.nextStep(1), "[": () => this.nextStep(-1),
      "/": () => { this.search.focus(); this.search.select(); }, "?": () => $("help").showModal(),
      t: () => { if (this.runs.length > 1) this.go(1 - this.active, this.views[1 - this.active].cursor); },
    };
    if (diagram) {
      actions.ArrowDown = actions.ArrowRight;
      actions.ArrowUp = actions.ArrowLeft;
      actions.Home = () => this.go(this.active, this.view.layout.list[0]);
      actions.End = () => this.go(this.active, this.view.layout.list[this.view.layout.list.length - 1]);
    }
    if (!Object.hasOwn(actions, event.key)) return;
    event.preventDefault();
    actions[event.key]();
  }
  /* On paper: what is around the cursor, as much as fits two pages. */
  print(on) {
    for (const v of this.views) {
      const row = Math.max(v.layout.row[v.cursor], 0), top = Math.max(0, row - 28), bottom = Math.min(v.layout.rows, row + 8);
      v.spacer.style.height = (on ? (bottom - top + 2) * ROW : v.height) + "px";
      v.measure(on ? PAPER : 0);
      v.renderHeads();
      if (!on) { v.render(); continue; }
      v.paint(top, bottom);
      v.svg.style.top = "0px";
    }
  }
}

async function copy(button) {
  const node = $(button.dataset.copy);
  try {
    await navigator.clipboard.writeText(node.textContent);
  } catch (error) {
    const range = document.createRange();
    range.selectNodeContents(node);
    getSelection().removeAllRanges();
    getSelection().addRange(range);
    document.execCommand("copy");
  }
  button.textContent = "Copied";
  setTimeout(() => { button.textContent = "Copy"; }, 2000);
}

async function begin() {
  const data = $("data");
  document.querySelectorAll("button.copy").forEach((button) => {
    button.hidden = false;
    button.addEventListener("click", () => copy(button));
  });
  if (!$("space")) { /* no Raft: the rest of the page needs no script */
    document.body.dataset.ready = "true";
    return;
  }
  try {
    const app = new App(await unpack(data.textContent));
    app.countShown();
  } catch (error) {
    const trouble = $("trouble");
    trouble.hidden = false;
    trouble.textContent = "The diagram cannot be drawn by this browser (" + error.message + "). The rest of the page is complete.";
    document.body.dataset.ready = "failed";
    throw error;
  }
}
begin();
})();
