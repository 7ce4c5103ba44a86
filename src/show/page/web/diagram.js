// The diagram: the rows of `drd log`, their filters and the search. Only the rows around the visible ones are elements.

const ROWS_AROUND = 120;
const SCROLL_MARGIN = 400; // px from the last element, at which further rows become elements
const PAUSE_LEAST = 3e8;   // ns between two rows that are worth a note
const GROUPS = ["elections", "entries", "heartbeats", "clients", "output", "faults"];

/** The rows that the page names, the requests that they answer, and the faults and new leaders between them. */
function keyRowsOf(run) {
    const named = run.rows.filter((row) => row.isNamed);
    const rows = new Set(named);
    for (const row of named)
        rows.add(run.senderOf(row));

    const leads = (row, serial) => run.stateAt(row.lane, serial)?.role === "leader";
    for (const row of run.rows.slice(run.rows.indexOf(named[0]), run.rows.indexOf(named.at(-1)))) {
        const isElected = leads(row, row.serial) && !leads(row, row.serial - 1);
        if (isElected || (row.group === "faults" && row.landmark))
            rows.add(row);
    }
    return rows;
}

class Diagram {
    constructor(root, run, opensWithChain, go) {
        this.root = root;
        this.run = run;
        this.go = go;
        this.row = run.subject;
        this.keyRows = keyRowsOf(run);
        this.list = [];         // the rows that pass the filters
        this.lines = new Map(); // from a row to its element

        this.tools = element("div", "tools");
        this.tools.addEventListener("change", (event) => this.refilter(event.target));
        this.onlyKey = this.addBox("only key rows", opensWithChain);
        this.onlyKey.parentElement.hidden = !this.keyRows.size;
        const groups = GROUPS.filter((group) => run.rows.some((row) => row.group === group));
        this.boxes = new Map(groups.map((group) => [group, this.addBox(group, group !== "heartbeats")]));
        this.lane = this.addLaneChoice();
        this.search = this.addSearch();

        this.sheet = element("div", "sheet");
        this.svg = draw(this.sheet, "svg", {"aria-hidden": "true"});
        this.box = element("div", "rows", this.sheet);
        this.box.tabIndex = 0;
        this.box.setAttribute("role", "group");
        this.box.setAttribute("aria-label", "Rows of the diagram; the arrow keys move");
        this.box.addEventListener("scroll", () => this.extend());
        const names = [...run.lanes.keys(), TEST_LANE].map((lane) => element("span", "", run.laneName(lane)));
        root.append(this.tools, element("div", "heads", ...names), this.box);
        root.hidden = false;
    }

    addBox(name, isChecked) {
        const box = Object.assign(element("input"), {type: "checkbox", name, checked: isChecked});
        this.tools.append(element("label", "", box, name));
        return box;
    }

    addLaneChoice() {
        const lanes = [...this.run.lanes.keys(), TEST_LANE];
        const options = lanes.map((lane) => new Option(this.run.laneName(lane), String(lane)));
        const choice = element("select", "", new Option("all nodes", ""), ...options);
        choice.setAttribute("aria-label", "Show the rows of one node");
        this.tools.append(choice);
        return choice;
    }

    addSearch() {
        const search = Object.assign(element("input"), {type: "search", placeholder: "Search (/)"});
        search.setAttribute("aria-label", "Search the rows");
        search.addEventListener("keydown", (event) => {
            if (event.key === "Escape")
                this.box.focus();
            if (event.key === "Enter" && search.value.trim())
                this.find(search.value.trim(), event.shiftKey ? -1 : 1);
        });
        this.tools.append(search);
        return search;
    }

    /** A tag comes first, because "cause" is also a part of "because". */
    rowsWith(text) {
        const wanted = text.toLowerCase();
        const rows = this.run.rows.filter((row) => this.isOfChosenLane(row));
        const tagged = rows.filter((row) => [...row.tags].some((tag) => ` ${tag} `.includes(` ${wanted} `)));
        return tagged.length ? tagged : rows.filter((row) => `${row.name} ${row.text}`.toLowerCase().includes(wanted));
    }

    find(text, direction) {
        const event = this.run.find(text);
        const hits = event ? [event.row] : this.rowsWith(text);
        const hit = this.neighbor(hits, direction) ?? hits.at(direction > 0 ? 0 : -1);
        if (hit)
            this.go(hit, {missing: event && !event.isExact ? text : ""});
        say(hit ? `${countText(hits.indexOf(hit) + 1)} of ${countText(hits.length)} found` : "Nothing found");
    }

    /** The row of a sorted list that is next to the present row; undefined at the list's end. */
    neighbor(rows, direction) {
        const {serial} = this.row;
        return rows[direction > 0 ? indexUpTo(rows, serial) + 1 : indexUpTo(rows, serial - 1)];
    }

    /** An injected fault concerns every node. */
    isOfChosenLane(row) {
        return !this.lane.value || row.lane === Number(this.lane.value) || row.injected;
    }

    isShown(row) {
        if (row === this.row)
            return true;
        const isOfKind = this.onlyKey.checked ? this.keyRows.has(row) : this.boxes.get(row.group)?.checked;
        return this.isOfChosenLane(row) && (row.isNamed || isOfKind);
    }

    /** The reader has changed one of the tools. The present row is always shown, so it moves to the chosen node. */
    refilter(tool) {
        if (tool === this.search)
            return;
        if (tool === this.lane && this.lane.value)
            this.onlyKey.checked = false;
        if (!this.isOfChosenLane(this.row)) {
            const own = this.run.rows.filter((row) => this.isShown(row) && row !== this.row);
            this.go(this.neighbor(own, -1) ?? own[0] ?? this.row);
        }
        this.filter();
        this.settle();
    }

    filter() {
        for (const box of this.boxes.values())
            box.parentElement.hidden = this.onlyKey.checked;
        this.list = this.run.rows.filter((row) => this.isShown(row));
        this.build(this.row);
    }

    show(row) {
        this.row = row;
        if (!this.lines.has(row)) {
            this.onlyKey.checked &&= this.keyRows.has(row);
            this.filter();
        }
        this.settle();
    }

    settle() {
        this.render();
        reveal(this.box, this.lines.get(this.row));
    }

    /** Makes the elements of the rows around one row. */
    build(middle) {
        const index = this.list.indexOf(middle);
        const first = Math.max(index - ROWS_AROUND, 0);
        this.lines.clear();
        this.sheet.replaceChildren(this.svg);
        this.list.slice(first, index + ROWS_AROUND).forEach((row, i) => {
            const gap = this.gapText(this.list[first + i - 1], row);
            if (gap)
                this.sheet.append(element("div", "gap", gap));
            this.lines.set(row, this.sheet.appendChild(this.makeLine(row)));
        });
    }

    gapText(before, row) {
        const missingUpTo = (serial) => serial - 1 - indexUpTo(this.run.rows, serial);
        const missing = missingUpTo(row.serial) - missingUpTo(before?.serial ?? 0);
        const notes = [];
        if (before && row.time - before.time >= PAUSE_LEAST)
            notes.push(`${durationText(row.time - before.time)} later`);
        if (missing && !this.onlyKey.checked)
            notes.push(`rows that are only in drd log: ${countText(missing)}`);
        return notes.join("; ");
    }

    makeLine(row) {
        const line = element("div", `row ${row.group}`);
        line.append(...row.numbers.map((number) => element("span", "number", number)));
        line.append(element("code", "name", row.name), element("span", "text", row.text));
        row.tags.forEach((tag) => line.append(" ", element("span", "tag", tag)));
        line.classList.toggle("landmark", row.landmark === true && !this.onlyKey.checked);
        line.classList.toggle("bad", row.tags.size > 0);
        line.classList.toggle("apart", row.isApart === true);
        line.dataset.serial = row.serial;
        line.addEventListener("click", () => this.go(row));
        return line;
    }

    render() {
        const lanes = this.run.lanes.length + 1;
        const pitch = Math.min(44, Math.floor(this.box.clientWidth * 0.34 / lanes));
        this.root.style.setProperty("--pitch", `${pitch}px`);
        this.root.style.setProperty("--lanes-width", `${pitch * lanes}px`);
        this.lines.forEach((line, row) => line.classList.toggle("here", row === this.row));

        const heights = new Map([...this.lines].map(([row, line]) => [row, line.offsetTop + 11]));
        new Arrows(this.svg, this.run, heights, pitch, this.go).render(this.row, this.sheet.offsetHeight);
    }

    /** Builds other rows when the reader scrolls near the first or last element. The visible rows do not move. */
    extend() {
        const {scrollTop, scrollHeight, clientHeight} = this.box;
        const needsEarlier = scrollTop < SCROLL_MARGIN && !this.lines.has(this.list[0]);
        const needsLater = scrollHeight - scrollTop - clientHeight < SCROLL_MARGIN && !this.lines.has(this.list.at(-1));
        if (!needsEarlier && !needsLater)
            return;

        const [row, line] =
            [...this.lines].filter(([, line], i) => !i || line.offsetTop <= scrollTop + clientHeight / 2).at(-1);
        const offset = line.offsetTop - scrollTop;
        this.build(row);
        this.render();
        this.box.scrollTop = this.lines.get(row).offsetTop - offset;
    }
}
