// Links, clicks and keys. With two runs, the other run follows the run in which the reader moves.

/** A link in the markup has its name as it is, and the browser's address has it encoded. */
function decodeHash(hash) {
    try {
        return decodeURIComponent(hash.slice(1));
    } catch {
        return hash.slice(1);
    }
}

class App {
    constructor(file) {
        const roots = document.querySelectorAll(".panes");
        this.pairs = file.diff?.pairs ?? [];
        this.sides = file.runs.flatMap((data, i) => {
            if (!data.rows.length)
                return [];
            const run = new Run(data);
            for (const serial of file.diff?.apart[i] ?? [])
                run.bySerial.get(serial).isApart = true;
            return new Panes(roots[i], run, (side, row, missing) => this.go(side, row, missing));
        });
        this.active = this.sides[0];
        this.help = document.querySelector("dialog");
    }

    start() {
        this.sides.forEach((side) => side.answer.showRow(side.row));
        this.redraw();
        this.open(location.hash);
        addEventListener("hashchange", () => this.open(location.hash));
        addEventListener("resize", () => this.redraw());
        matchMedia("print").addEventListener("change", () => this.redraw());
        document.addEventListener("click", (event) => this.click(event));
        document.addEventListener("keydown", (event) => this.key(event));

        const keys = document.getElementById("keys");
        keys.hidden = false;
        keys.addEventListener("click", () => this.help.showModal());
        this.help.querySelector("button").addEventListener("click", () => this.help.close());
    }

    redraw() {
        this.sides.forEach((side) => side.show(side.row));
    }

    otherSide() {
        return this.sides.find((side) => side !== this.active);
    }

    /** `missing` is the event that the reader asked for, if it has no row. */
    go(side, row, missing = "", keepsAnswer = false) {
        this.active = side;
        if (missing)
            side.answer.showMissing(missing);
        else if (!keepsAnswer)
            side.answer.showRow(row);
        side.show(row);
        const other = this.otherSide();
        if (other) {
            const mate = this.mateOf(row, other);
            other.answer.showRow(mate);
            other.show(mate);
        }
        history.replaceState(null, "", side.hash(side.run.address(row)));
        say(`${side.prefix}${row.name} ${row.text}`);
    }

    /** The same step in the other run. Without one, the row that is as long after their last common step. */
    mateOf(row, other) {
        if (row.tags.has(TAGS.parting) && other.run.subject.tags.has(TAGS.parting))
            return other.run.subject;
        const own = this.sides.indexOf(this.active);
        const pair = this.pairs.filter((pair) => pair[own] <= row.serial).sort((a, b) => b[own] - a[own])[0];
        if (!pair)
            return other.run.nearestRow(row.time);
        const common = this.active.run.bySerial.get(pair[own]);
        const mate = other.run.bySerial.get(pair[1 - own]);
        return common === row ? mate : other.run.nearestRow(mate.time + row.time - common.time);
    }

    /** Moves to the event that a link names. The browser handles links to sections. */
    open(hash, keepsAnswer = false) {
        const address = decodeHash(hash);
        if (!address.includes("@"))
            return;
        const named = this.sides.find((side) => address.startsWith(side.prefix));
        const side = named ?? this.sides[0];
        const name = named ? address.slice(side.prefix.length) : address;
        const found = side.run.find(name);
        if (found)
            this.go(side, found.row, found.isExact ? "" : name, keepsAnswer);
        else
            side.answer.showMissing(name);
        side.diagram.root.scrollIntoView({block: "nearest"});
        if (side.root.offsetHeight <= innerHeight)
            scrollTo(0, 0);
    }

    click(event) {
        const side = this.sides.find((side) => side.root.contains(event.target));
        const value = event.target.closest("button.value");
        const link = event.target.closest("a.event");
        const item = event.target.closest("[data-at]");
        const isInHistory = event.target.closest(".history") !== null;
        if (link) {
            event.preventDefault();
            this.open(link.getAttribute("href"), isInHistory);
        } else if (item && side) {
            this.open(side.hash(item.dataset.at), isInHistory);
        }
        if (value && side) {
            side.answer.showValue(value);
            side.show(side.row);
            side.answer.root.scrollIntoView({block: "nearest"});
        }
    }

    step(rows, direction, wraps = false) {
        const restart = wraps ? rows.at(direction > 0 ? 0 : -1) : undefined;
        const row = this.active.diagram.neighbor(rows, direction) ?? restart;
        if (row)
            this.go(this.active, row);
        else
            say(direction > 0 ? "There is no later row of this kind" : "There is no earlier row of this kind");
    }

    keyActions(event) {
        const {run, diagram} = this.active;
        const shown = diagram.list.filter((row) => !event.shiftKey || row.messages.length);
        const numbered = run.rows.filter((row) => row.numbers.length);
        const marked = run.rows.filter((row) => row.tags.size || row.isApart);
        const bars =
            new Set(run.timeline.items.filter((item) => item.kind.startsWith("operation")).map((bar) => bar.serial));
        const operations = run.rows.filter((row) => bars.has(row.serial));
        const actions = {
            "ArrowRight": () => this.step(shown, 1),
            "ArrowLeft": () => this.step(shown, -1),
            "]": () => this.step(numbered, 1),
            "[": () => this.step(numbered, -1),
            "d": () => this.step(marked, 1, true),
            "D": () => this.step(marked, -1, true),
            "o": () => this.step(operations, 1),
            "O": () => this.step(operations, -1),
            "t": () => this.otherSide()?.diagram.box.focus(),
            "/": () => diagram.search.select(),
            "?": () => this.help.showModal(),
        };
        if (event.target !== diagram.box)
            return actions;
        return {
            ...actions,
            ArrowDown: actions.ArrowRight,
            ArrowUp: actions.ArrowLeft,
            Home: () => this.go(this.active, diagram.list[0]),
            End: () => this.go(this.active, diagram.list.at(-1)),
        };
    }

    key(event) {
        const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
        if (hasModifier || event.target.type === "search" || this.help.open)
            return;
        this.active = this.sides.find((side) => side.root.contains(event.target)) ?? this.active;
        const action = this.keyActions(event)[event.key];
        if (action) {
            event.preventDefault();
            action();
        }
    }
}

async function unpack(text) {
    const bytes = Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
    // @ts-ignore: Debian 12's type checker does not know this class.
    const gzip = new DecompressionStream("gzip");
    return new Response(new Blob([bytes]).stream().pipeThrough(gzip)).json();
}

async function begin() {
    document.querySelectorAll(".command").forEach(addCopyButton);
    try {
        const app = new App(await unpack(document.getElementById("data").textContent));
        if (app.active)
            app.start();
        document.body.dataset.ready = "true";
        performance.mark("ready");
    } catch (error) {
        say(`This browser cannot draw the diagram: ${error.message}`);
        document.body.dataset.ready = "failed";
        throw error;
    }
}

begin();
