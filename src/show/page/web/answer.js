// The pane below the diagram: the present row's messages, or a value's writers. It gives commands for all else.

class Answer {
    /** `link` makes a link to a row. */
    constructor(root, run, link) {
        this.root = root;
        this.run = run;
        this.link = link;
        root.hidden = false;
    }

    addCommand(label, text) {
        const command = element("div", "command", element("span", "label", label), element("code", "", text));
        addCopyButton(command);
        this.root.append(command);
    }

    showMissing(event) {
        this.root.replaceChildren(element("p", "", `This file has no row for ${event}. The panes show another row.`));
        this.addCommand("see the event", `drd show ${shellWord(`${this.run.name}@${event}`)}`);
    }

    /** `chosen` is one of the row's messages, and may be undefined. */
    showRow(row, chosen) {
        const run = shellWord(this.run.name);
        const head = element("p", "", element("code", "", row.name), ` at ${(row.time / 1e9).toFixed(6)} s`);
        const messages = row.messages.filter((message) => message.type);
        const parts = messages.map((message) => this.makeMessage(message));
        this.root.replaceChildren(head, ...parts);

        const sent = row.messages.find((message) => message.event && !message.lost);
        if (row.followed)
            this.addCommand("list its lines", `drd why ${run} ${shellWord(row.name)}`);
        if (sent && this.run.resumes)
            this.addCommand("lose its message", `drd whatif ${run} --drop ${shellWord(sent.event)}`);
        this.addCommand("see the details", `drd show ${shellWord(`${this.run.name}@${row.name}`)}`);

        const part = parts[messages.indexOf(chosen)];
        this.root.scrollTop = 0;
        if (part) {
            part.classList.add("here");
            reveal(this.root, part);
        }
    }

    /** As `drd show` prints it. */
    makeMessage(message) {
        const title = element("div", "", `${message.type} ${message.sent ? "to" : "from"} ${message.peerName}`,
                              ...this.otherEndWords(message));
        const lines = message.lines.map((line) => element("code", "", line));
        return element("div", "message", element("span", "label", message.sent ? "out" : "in"),
                       element("div", "", title, ...lines));
    }

    otherEndWords(message) {
        const other = this.run.bySerial.get(message.other);
        if (message.lost)
            return [", no receipt was seen"];
        if (!other)
            return [];
        if (message.sent)
            return [", received at ", this.link(other)];
        return [", sent at ", this.link(other), message.took ? `, ${durationText(message.took)} earlier` : ""];
    }

    /** `value` is a button of Why or of the fields. */
    showValue(value) {
        const history = document.getElementById(value.dataset.history);
        if (history) {
            this.root.replaceChildren(element("div", "history", ...history.cloneNode(true).childNodes));
        } else {
            const name = element("code", "", value.textContent);
            this.root.replaceChildren(element("p", "", "This file does not have the origin of ", name, "."));
        }
        this.addCommand("ask why", value.dataset.command);
        this.root.focus({preventScroll: true});
    }
}
