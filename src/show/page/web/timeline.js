// The timeline: a track for each node, each client and the operator, with time from left to right.

const TRACK_NAMES = 84; // px, as all lengths here
const TRACK_HEIGHT = 19;
const SCALE_HEIGHT = 20;
const MARK_SIZE = 16;
const LETTER_WIDTH = 6.5;
const TEXT_HEIGHT = 10;
const BAR_LEAST = 4;
const LEVELS_MOST = 3; // of concurrent operations in one track
const DRAG_LEAST = 4;

/** The periods in which `valueOf` gives one true value for a node's states. */
function periodsOf(states, end, valueOf) {
    const periods = [];
    for (const state of states) {
        const value = valueOf(state);
        const last = periods.at(-1);
        if (last?.value === value)
            continue;
        if (last)
            last.to = state.time;
        periods.push({value, lane: state.lane, from: state.time, to: end, serial: state.serial});
    }
    return periods.filter((period) => period.value);
}

function nodeItems(run, lane) {
    const name = run.laneName(lane);
    const lives = periodsOf(run.states[lane], run.timeline.end, (state) => state.role !== "stopped");
    const terms = periodsOf(run.states[lane], run.timeline.end, (state) => state.role === "leader" && state.term);
    return [
        ...lives.map((life) => ({...life, kind: "life", serial: 0, text: `${name} runs`})),
        ...terms.map((term) => {
            const label = `leads term ${term.value}`;
            return {...term, kind: "leads", label, shortLabel: `term ${term.value}`, text: `${name} ${label}`};
        }),
    ];
}

/** Gives concurrent operations different levels, and returns the number of levels. */
function assignLevels(items) {
    const busyUntil = [0];
    for (const item of [...items].sort((a, b) => a.from - b.from)) {
        const free = busyUntil.findIndex((until) => until <= item.from);
        item.level = free >= 0 ? free : Math.min(busyUntil.length, LEVELS_MOST - 1);
        busyUntil[item.level] = item.to;
    }
    return busyUntil.length;
}

const isMark = (item) => item.kind.startsWith("mark");
const isSubject = (item) => /impossible|missed/.test(item.kind);

function tracksOf(run) {
    const items = [...run.lanes.flatMap((_, lane) => nodeItems(run, lane)), ...run.timeline.items];
    const isBehind = (item) => Number(item.kind === "fault" || item.kind === "life");
    items.sort((a, b) => isBehind(b) - isBehind(a));
    const lanes = [...run.lanes.keys(), TEST_LANE].map(
        (lane) => { return {name: run.laneName(lane), items: items.filter((item) => item.lane === lane), levels: 1}; });
    const names = [...new Set(items.flatMap((item) => item.track ?? []))];
    names.sort((a, b) => a.localeCompare(b, "en", {numeric: true}));
    const others = names.map((name) => {
        const own = items.filter((item) => item.track === name && !isSubject(item));
        return {name, items: own, levels: assignLevels(own.filter((item) => !item.label))};
    });
    // The operations of the subject have tracks of their own, so that nothing covers their words.
    const subjects = items.filter(isSubject).map((item) => ({name: item.track, items: [item], levels: 1}));
    return [...lanes, ...others, ...subjects].filter((track) => track.items.length);
}

class Timeline {
    /** `heightMost` is a share of the window's height. `go` moves all panes to a row. */
    constructor(root, run, heightMost, go) {
        this.root = root;
        this.run = run;
        this.heightMost = heightMost;
        this.go = go;
        this.tracks = tracksOf(run);
        this.row = run.subject;
        this.shapes = new Map(); // to their items
        this.svg = draw(root, "svg", {"role": "img", "aria-label": "Leaders, faults and operations over time"});
        root.append(element("div", "zoom", button("+", "Zoom in", () => this.zoom(0.4)),
                            button("−", "Zoom out", () => this.zoom(2.5)),
                            button("all", "Show the whole run", () => this.zoom(Infinity))));
        root.hidden = !this.tracks.length;

        const {from, to} = run.timeline.from < run.timeline.to ? run.timeline : {from: 0, to: run.timeline.end};
        const margin = (to - from) / 20;
        this.setWindow(from - margin, to - from + 2 * margin);
        this.listen();
    }

    setWindow(from, length) {
        const end = Math.max(this.run.timeline.end, 1000);
        this.length = Math.min(Math.max(length, 1000), end);
        this.from = Math.min(Math.max(from, 0), end - this.length);
    }

    /** The present row keeps its place. */
    zoom(factor) {
        const share = Math.min(Math.max((this.row.time - this.from) / this.length, 0.1), 0.9);
        this.setWindow(this.row.time - share * this.length * factor, this.length * factor);
        this.render();
    }

    x(time) {
        const share = Math.min(Math.max((time - this.from) / this.length, 0), 1);
        return TRACK_NAMES + share * this.room;
    }

    listen() {
        let press = null;
        this.svg.addEventListener("pointerdown",
                                  (event) => { press = {x: event.clientX, from: this.from, isDrag: false}; });
        this.svg.addEventListener("pointermove", (event) => {
            if (!press || !event.buttons)
                return;
            press.isDrag ||= Math.abs(event.clientX - press.x) >= DRAG_LEAST;
            if (press.isDrag) {
                this.setWindow(press.from - (event.clientX - press.x) / this.room * this.length, this.length);
                this.render();
            }
        });
        this.svg.addEventListener("click", (event) => {
            if (!press?.isDrag)
                this.go(this.rowOfClick(event));
            press = null;
        });
    }

    rowOfClick(event) {
        const item = this.shapes.get(event.target.closest("g"));
        if (item && item.kind !== "life")
            return this.run.bySerial.get(item.serial) ?? this.run.nearestRow(item.from);
        const x = event.clientX - this.svg.getBoundingClientRect().left;
        return this.run.nearestRow(this.from + (x - TRACK_NAMES) / this.room * this.length);
    }

    show(row) {
        this.row = row;
        if (row.time < this.from || row.time > this.from + this.length)
            this.setWindow(row.time - this.length / 2, this.length);
        this.render();
    }

    render() {
        const width = this.root.clientWidth;
        if (!width)
            return;
        const pitch = Math.min(TRACK_HEIGHT, innerHeight * this.heightMost / this.tracks.length);
        const bottom = 3 + pitch * this.tracks.length;
        this.room = width - TRACK_NAMES - MARK_SIZE;
        this.shapes.clear();
        this.svg.replaceChildren();
        this.svg.setAttribute("width", width);
        this.svg.setAttribute("height", bottom + SCALE_HEIGHT);

        this.drawScale(bottom);
        if (this.isInWindow({from: this.row.time, to: this.row.time}))
            draw(this.svg, "path", {d: `M${this.x(this.row.time)} 0V${bottom + 3}`, class: "now"});
        this.tracks.forEach((track, i) => this.drawTrack(track, 3 + pitch * i, pitch));
    }

    isInWindow(item) {
        return item.to >= this.from && item.from <= this.from + this.length;
    }

    drawScale(bottom) {
        const least = this.length / this.room * 80;
        const power = 10 ** Math.floor(Math.log10(least));
        const step = power * [1, 2, 5, 10].find((factor) => power * factor >= least);
        const digits = Math.max(0, 9 - Math.floor(Math.log10(step)));
        for (let time = Math.ceil(this.from / step) * step; time <= this.from + this.length; time += step) {
            const x = this.x(time);
            const text = `${(time / 1e9).toFixed(digits)} s`;
            draw(this.svg, "path", {d: `M${x} 0V${bottom + SCALE_HEIGHT}`, class: "guide"});
            if (x + text.length * LETTER_WIDTH < TRACK_NAMES + this.room)
                draw(this.svg, "text", {x: x + 3, y: bottom + 14, class: "scale"}, text);
        }
    }

    drawTrack(track, top, height) {
        const letters = Math.floor(TRACK_NAMES / LETTER_WIDTH) - 1;
        const name = track.name.length > letters ? "…" + track.name.slice(1 - letters) : track.name;
        if (height >= TEXT_HEIGHT || track.items.some(isSubject))
            draw(draw(this.svg, "text", {x: 6, y: top + height / 2 + 4, class: "name"}, name), "title", {}, track.name);

        // What is drawn last is on top.
        const items = track.items.filter((item) => this.isInWindow(item));
        const marks = this.placeMarks(items.filter(isMark));
        for (const item of items.filter((item) => !isMark(item) && !isSubject(item))) {
            const levels = item.level === undefined ? 1 : track.levels;
            const shape = this.drawBar(item, top + (item.level ?? 0) * height / levels, height / levels);
            if (item.label && height >= TEXT_HEIGHT)
                this.drawLabel(shape, item, marks, top + height / 2);
        }
        items.filter(isSubject).forEach((item) => this.drawSubject(item, top, height));
        marks.forEach((mark) => this.drawMark(mark, top + height / 2));
    }

    drawShape(item, rectangle) {
        const shape = draw(this.svg, "g", {"class": item.kind, "data-serial": item.serial});
        shape.classList.toggle("here", item.serial === this.row.serial && item.kind !== "leads");
        draw(shape, "title", {}, item.text);
        draw(shape, "rect", rectangle);
        this.shapes.set(shape, item);
        return shape;
    }

    drawBar(item, top, room) {
        const x = this.x(item.from);
        const width = Math.max(this.x(item.to) - x, isSubject(item) ? 2 * BAR_LEAST : BAR_LEAST);
        if (item.kind === "tick")
            return this.drawShape(item, {x, y: top + room - BAR_LEAST, width: 2, height: BAR_LEAST});
        const height = room * ({life: 0.25, fault: 0.95}[item.kind] ?? 0.7);
        return this.drawShape(item, {x, y: top + (room - height) / 2, width, height});
    }

    /** The label is in the bar's widest part without a mark. */
    drawLabel(shape, item, marks, y) {
        const [left, right] = [this.x(item.from), this.x(item.to)];
        const edges = [left, ...marks.map((mark) => mark.x).filter((x) => x > left && x < right), right];
        const parts = edges.slice(1).map((x, i) => ({width: x - edges[i], middle: (x + edges[i]) / 2}));
        const [widest] = parts.sort((a, b) => b.width - a.width);
        const fits = (text) => text && text.length * LETTER_WIDTH <= widest.width - MARK_SIZE;
        const label = [item.label, item.shortLabel].find(fits);
        if (label)
            draw(shape, "text", {x: widest.middle, y: y + 4, class: "middle"}, label);
    }

    /** The words are on the side with more room. */
    drawSubject(item, top, height) {
        const shape = this.drawBar(item, top, height);
        const roomBefore = this.x(item.from) - TRACK_NAMES;
        const roomAfter = TRACK_NAMES + this.room - this.x(item.to);
        const letters = Math.floor(Math.max(roomBefore, roomAfter) / LETTER_WIDTH * 0.8);
        const words = item.kind.endsWith("impossible") ? `✗ impossible: ${item.text}` : item.text;
        const place = roomBefore > roomAfter ? {x: this.x(item.from) - 6, class: "end"} : {x: this.x(item.to) + 12};
        const text = words.length > letters ? words.slice(0, letters) + "…" : words;
        draw(shape, "text", {...place, y: top + height / 2 + 4}, text);
    }

    /** Marks that would overlap move apart, and stay inside the track. */
    placeMarks(marks) {
        marks.sort((a, b) => a.from - b.from || a.serial - b.serial);
        let x = -Infinity;
        return marks.map((mark, i) => {
            const rightmost = TRACK_NAMES + this.room - (marks.length - 1 - i) * MARK_SIZE;
            x = Math.min(Math.max(this.x(mark.from), x + MARK_SIZE), rightmost);
            return {...mark, x};
        });
    }

    drawMark(mark, y) {
        const radius = MARK_SIZE / 2;
        const shape = this.drawShape(mark, {x: mark.x - radius, y: y - radius, width: MARK_SIZE, height: MARK_SIZE});
        shape.classList.toggle("bad", this.run.bySerial.get(mark.serial)?.tags.size > 0);
        draw(shape, "text", {x: mark.x, y: y + 3.5}, mark.label);
    }
}
