// One run, as page/data.c writes it. It knows nothing of the page.
//
// A row's `serial` is its place among all rows of `drd log`; the file may lack some. States, messages and pins name
// rows by their serials. Changes of the logs name a step by its `order`. Times are ns since the run began.

const TEST_LANE = -1;

/** Splits "n2@1899.2". Returns null for other text. */
function parseEvent(name) {
    const match = /^(.+)@(\d+)(?:\.(\d+))?$/.exec(name);
    return match && {node: match[1], number: Number(match[2]), part: Number(match[3] ?? 0)};
}

class Run {
    constructor(data) {
        this.name = data.name;
        this.resumes = data.resumes;
        this.lanes = data.lanes;
        this.rows = data.rows;
        this.log = data.log;
        this.timeline = data.timeline;
        this.states = this.lanes.map((_, lane) => data.states.filter((state) => state.lane === lane));
        this.bySerial = new Map(this.rows.map((row) => [row.serial, row]));

        // Rows of one event share a name. A name means its pin's row, or else the first row.
        this.byName = new Map();
        let clock = 0; // Unlike the rows' times, it never goes back.
        for (const row of this.rows) {
            row.clock = clock = Math.max(clock, row.time);
            row.tags = new Set();
            row.numbers = [];
            if (!this.byName.has(row.name))
                this.byName.set(row.name, row);
        }
        data.pins.forEach((pin) => this.addPin(pin));
        // A redacted run has no rows for plain events.
        this.subject = this.bySerial.get(data.subject) ?? this.find(data.subjectName)?.row ?? this.lastActiveRow();
        this.hasChain = data.pins.some((pin) => pin.role === "violation");
    }

    /** The last row before the exits at the end. */
    lastActiveRow() {
        return this.rows.filter((row) => row.group !== "faults").at(-1) ?? this.rows.at(-1);
    }

    addPin(pin) {
        const row = this.bySerial.get(pin.serial);
        this.byName.set(pin.name, row);
        row.isNamed ||= pin.role !== "detail";
        row.isCompared ||= pin.role === "compared" || pin.role === "parting";
        if (pin.number)
            row.numbers.push(pin.number);
        if (pin.tag)
            row.tags.add(pin.tag);
    }

    laneName(lane) {
        return lane === TEST_LANE ? "test" : this.lanes[lane].name;
    }

    /** The state after the row with this serial; undefined if the node has shown nothing yet. */
    stateAt(lane, serial) {
        const states = this.states[lane] ?? [];
        return states[indexUpTo(states, serial)];
    }

    /** For each lane, a map from an index to its last change up to this order. */
    logsAt(order) {
        const logs = this.lanes.map(() => new Map());
        for (const change of this.log.changes) {
            if (change.order <= order)
                logs[change.lane].set(change.index, change);
        }
        return logs;
    }

    /** The row that sent what this row received; undefined if the file has none. */
    senderOf(row) {
        return this.bySerial.get(row.messages.find((message) => !message.sent)?.other);
    }

    nearestRow(time) {
        const distance = (row) => Math.abs(row.time - time);
        return this.rows.reduce((best, row) => distance(row) < distance(best) ? row : best);
    }

    /** A name that find() takes to exactly this row: "n1@40", or "n1@40~17" if another row has that name. */
    address(row) {
        return this.byName.get(row.name) === row ? row.name : `${row.name}~${row.serial}`;
    }

    /** The rows of a node or process, with their numbers under that name. "raft.test#1/0" means its process. */
    rowsNamed(node) {
        const isMeant = (event) => event && (event.node === node || node.startsWith(event.node + "/"));
        return this.rows.flatMap((row) => {
            const own = parseEvent(row.name);
            const event = [own, parseEvent(row.event)].find(isMeant);
            // The steps between two events come before the other rows of the second event.
            return event ? [{row, number: event.number, part: row.step ? own.part : Infinity}] : [];
        });
    }

    /** The row of an event, or else the last row before it. Null if the run has no such node. */
    find(address) {
        const [, name, serial] = /^(.*?)(?:~(\d+))?$/s.exec(address);
        const numbered = this.bySerial.get(Number(serial));
        const named = numbered?.name === name ? numbered : this.byName.get(name);
        if (named)
            return {row: named, isExact: true};

        const wanted = parseEvent(name);
        const all = wanted ? this.rowsNamed(wanted.node) : [];
        if (!all.length)
            return null;
        const lastPart = wanted.part || Infinity;
        const before =
            all.filter((at) => at.number === wanted.number ? at.part <= lastPart : at.number < wanted.number);
        const covering = before.filter((at) => at.number + at.row.span >= wanted.number).at(-1);
        return {row: (covering ?? before.at(-1) ?? all[0]).row, isExact: covering !== undefined};
    }
}
