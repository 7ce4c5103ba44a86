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

    showRow(row) {
        const run = shellWord(this.run.name);
        const head = element("p", "", element("code", "", row.name), ` at ${(row.time / 1e9).toFixed(6)} s`);
        this.root.replaceChildren(head);
        row.messages.forEach((message) => head.append(...this.messageWords(message)));

        const sent = row.messages.find((message) => message.event && !message.lost);
        if (row.step && this.run.replays)
            this.addCommand("list its lines", `drd why ${run} ${shellWord(row.name)}`);
        if (sent && this.run.replays)
            this.addCommand("lose its message", `drd whatif ${run} --drop ${shellWord(sent.event)}`);
        this.addCommand("see the details", `drd show ${shellWord(`${this.run.name}@${row.name}`)}`);
    }

    messageWords(message) {
        const other = this.run.bySerial.get(message.other);
        if (message.lost)
            return [`; no receipt by ${this.run.laneName(message.peer)}`];
        if (!other)
            return [];
        if (message.sent)
            return ["; to ", this.link(other)];
        return ["; from ", this.link(other), message.took ? ` in ${durationText(message.took)}` : ""];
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
