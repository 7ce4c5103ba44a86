/* Zooms and pans the charts that axis.c has drawn. Times are ns since the start of the run. */
(() => {
const SVG = "http://www.w3.org/2000/svg";
const MARK_PITCH = 21, SPAN_LEAST = 3, WINDOW_LEAST = 1000, DRAG_LEAST = 4;
const numbers = (text) => text.split(" ").map(Number);
const show = (e, isShown) => isShown ? e.removeAttribute("display") : e.setAttribute("display", "none");

/* One size of a chart. */
class Chart {
  constructor(svg) {
    this.svg = svg;
    [this.left, this.right, this.top, this.bottom, this.steps] = numbers(svg.dataset.frame);
    const timed = (parent, selector) => [...parent.querySelectorAll(selector)].map((e) => [e, ...numbers(e.dataset.time)]);
    this.spans = timed(svg, "rect[data-time]");
    this.labels = [...timed(svg, "text[data-important]"), ...timed(svg, "text[data-time]:not([data-important])")];
    this.lanes = [...svg.querySelectorAll(".lane-signs")].map((lane) => timed(lane, ".mark"));
  }
  x(time) { return this.left + (Math.min(Math.max(time, this.from), this.to) - this.from) / (this.to - this.from) * (this.right - this.left); }
  has(from, to) { return to >= this.from && from <= this.to; }
  /* Where the pointer is: 0 at the left end of the axis, and 1 at the right. */
  share(event) {
    const box = this.svg.getBoundingClientRect();
    return ((event.clientX - box.left) / box.width * this.svg.viewBox.baseVal.width - this.left) / (this.right - this.left);
  }
  draw(from, to) {
    Object.assign(this, { from, to });
    this.drawScale();
    for (const [e, begin, end] of this.spans) {
      show(e, this.has(begin, end));
      e.setAttribute("x", this.x(begin));
      e.setAttribute("width", Math.max(this.x(end) - this.x(begin), SPAN_LEAST));
    }
    this.drawLabels();
    this.lanes.forEach((marks) => this.drawMarks(marks));
  }
  drawScale() {
    const least = (this.to - this.from) / this.steps, power = 10 ** Math.floor(Math.log10(least));
    const step = power * [1, 2, 5, 10].find((factor) => factor * power > least);
    const decimals = Math.max(0, 10 - String(step).length), scale = this.svg.querySelector(".scale");
    const add = (tag, attributes) => {
      const e = scale.appendChild(document.createElementNS(SVG, tag));
      for (const name in attributes) e.setAttribute(name, attributes[name]);
      return e;
    };
    scale.textContent = "";
    for (let time = Math.ceil(this.from / step) * step; time <= this.to; time += step) {
      add("path", { class: "gapline", d: `M${this.x(time)} ${this.top}V${this.bottom}` });
      add("text", { class: "time middle", x: this.x(time), y: this.bottom + 16 }).textContent = (time / 1e9).toFixed(decimals) + " s";
    }
  }
  /* Important labels come first, and a label that would touch an earlier one is hidden. */
  drawLabels() {
    const taken = [];
    for (const [e, begin, end] of this.labels) {
      const width = Number(e.dataset.width), y = e.getAttribute("y");
      const x = Math.max(0, Math.min(this.x(begin), this.svg.viewBox.baseVal.width - width));
      const isShown = this.has(begin, end) && !taken.some((t) => t.y === y && x < t.x + t.width && t.x < x + width);
      show(e, isShown);
      e.setAttribute("x", x);
      if (isShown) taken.push({ x, y, width });
    }
  }
  drawMarks(marks) {
    let remaining = marks.filter(([, time]) => this.has(time, time)).length, x = 0;
    for (const [e, time] of marks) {
      show(e, this.has(time, time));
      if (!this.has(time, time)) continue;
      x = Math.min(Math.max(this.x(time), x + MARK_PITCH), this.right - --remaining * MARK_PITCH);
      e.setAttribute("transform", `translate(${x})`);
    }
  }
}

/* Both sizes of a chart, their buttons, and the line that describes what was clicked. */
class Axis {
  constructor(root) {
    this.charts = [...root.querySelectorAll("svg[data-window]")].map((svg) => new Chart(svg));
    const [from, to, end] = numbers(this.charts[0].svg.dataset.window), tools = document.createElement("div");
    this.end = end;
    tools.className = "zoom";
    const button = (action, text, label, act) => {
      const b = Object.assign(document.createElement("button"), { type: "button", textContent: text, title: label, onclick: act });
      b.dataset.action = action;
      b.setAttribute("aria-label", label);
      tools.append(b);
    };
    button("in", "+", "Zoom in", () => this.zoom(.5, this.focus()));
    button("out", "−", "Zoom out", () => this.zoom(2, .5));
    button("earlier", "◀", "Earlier", () => this.move(this.from - this.length / 3, this.length));
    button("later", "▶", "Later", () => this.move(this.from + this.length / 3, this.length));
    button("all", "Whole run", "Whole run", () => this.move(0, end));
    button("reset", "Reset", "Reset the view", () => this.move(from, to - from));
    this.detail = Object.assign(document.createElement("span"), { className: "detail" });
    this.detail.setAttribute("aria-live", "polite");
    tools.append(this.detail);
    this.charts.at(-1).svg.after(tools);
    this.target = root.querySelector(".failure[data-time], .conflict[data-time]");
    this.charts.forEach((chart) => this.listen(chart));
    this.move(from, to - from);
  }
  move(from, length) {
    this.length = Math.min(Math.max(length, WINDOW_LEAST), this.end);
    this.from = Math.min(Math.max(from, 0), this.end - this.length);
    this.charts.forEach((chart) => chart.draw(this.from, this.from + this.length));
  }
  zoom(factor, share) {
    const length = Math.max(this.length * factor, WINDOW_LEAST);
    this.move(this.from + (this.length - length) * share, length);
  }
  /* The button zooms in on what was clicked last, or on the failure, while that is in view. */
  focus() {
    const share = this.target ? (numbers(this.target.dataset.time)[0] - this.from) / this.length : .5;
    return share >= 0 && share <= 1 ? share : .5;
  }
  choose(element) {
    const item = element.closest("[data-time]"), title = item?.querySelector("title");
    if (!title) return;
    this.target = item;
    this.detail.textContent = title.textContent;
  }
  listen(chart) {
    const { svg } = chart;
    let drag = null;
    svg.addEventListener("pointerdown", (e) => { drag = { x: e.clientX, share: chart.share(e), from: this.from }; });
    svg.addEventListener("pointermove", (e) => {
      if (!drag || !e.buttons || (!drag.hasMoved && Math.abs(e.clientX - drag.x) < DRAG_LEAST)) return;
      drag.hasMoved = true;
      svg.setPointerCapture(e.pointerId);
      this.move(drag.from - (chart.share(e) - drag.share) * this.length, this.length);
    });
    svg.addEventListener("click", (e) => {
      if (!drag?.hasMoved) this.choose(e.target);
      drag = null;
    });
    svg.addEventListener("dblclick", (e) => this.zoom(.25, chart.share(e)));
    svg.addEventListener("wheel", (e) => { /* A plain wheel still scrolls the page. A touchpad's pinch sets ctrlKey. */
      if (!e.ctrlKey) return;
      e.preventDefault();
      this.zoom(e.deltaY < 0 ? .8 : 1.25, chart.share(e));
    }, { passive: false });
  }
}

document.querySelectorAll(".axis").forEach((root) => new Axis(root));
})();
