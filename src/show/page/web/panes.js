// The panes of one run. They share one moment, which is a row.

class Panes {
    /** `go` takes these panes, a row, and the options of App.go. */
    constructor(root, run, go) {
        const move = (row, how) => go(this, row, how);
        const isAlone = !root.dataset.run;
        root.classList.add("live");
        root.style.setProperty("--nodes", run.lanes.length);
        this.root = root;
        this.run = run;
        this.row = run.subject;
        this.prefix = isAlone ? "" : `${root.dataset.run}:`;
        this.timeline = new Timeline(root.querySelector(".timeline"), run, isAlone ? 0.22 : 0.13, move);
        this.diagram = new Diagram(root.querySelector(".diagram"), run, isAlone && run.hasChain, move);
        this.nodes = new Nodes(root.querySelector(".nodes"), run);
        this.answer = new Answer(root.querySelector(".answer"), run, (row) => this.link(row));

        // The sections are shared with the terminal, and have their events as plain text.
        for (const code of this.findAll(".at-event")) {
            if (run.find(code.textContent))
                code.replaceChildren(
                    Object.assign(element("a", "event", code.textContent), {href: this.hash(code.textContent)}));
        }
    }

    /** The elements of this run, also below the first screen. */
    findAll(selector) {
        return document.querySelectorAll(this.prefix ? `[data-run="${this.root.dataset.run}"] ${selector}` : selector);
    }

    hash(address) {
        return `#${this.prefix}${encodeURIComponent(address).replaceAll("%40", "@")}`;
    }

    link(row) {
        return Object.assign(element("a", "event", row.name), {href: this.hash(this.run.address(row))});
    }

    /** The answer's pane is left to the caller, because a history stays open while the reader visits its writers. */
    show(row) {
        this.row = row;
        this.timeline.show(row);
        this.nodes.show(row);
        this.diagram.show(row);
        for (const item of this.findAll(":is([data-at], .chain > li, .moments > li)")) {
            const name = item.dataset.at ?? item.querySelector("a.event")?.textContent;
            item.classList.toggle("here", this.run.byName.get(name) === row);
        }
    }
}
