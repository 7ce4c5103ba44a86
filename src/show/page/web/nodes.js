// Each node's state and log after the present row. What that row changed is marked, and shows its earlier value.

const STATE_FIELDS = {
    role: "role",
    term: "term",
    vote: "vote",
    last: "log end",
    commit: "commit",
    applied: "applied",
    snapshot: "snapshot"
};
const TERM_COLORS = 8;
const SHARED_SHOWN = 2;  // characters before the first one that differs
const CELL_LETTERS = 28; // fit into the four lines of a narrow cell

function heading(scope, text) {
    return Object.assign(element("th", "", text), {scope, title: text});
}

function entryText(cell) {
    return cell?.term === undefined ? "" : `${cell.term} ${cell.text}`;
}

/** The length of the longest start that `text` shares with one of the others. */
function sharedLength(text, others) {
    const lengths = others.filter((other) => other && other !== text).map((other) => {
        let length = 0;
        while (length < text.length && text[length] === other[length])
            length++;
        return length;
    });
    return Math.max(-1, ...lengths);
}

// A cell cuts the end of a long command. So the command loses the start that it shares with another one of its row, or
// else with the commands that are next to it in the alphabet.
function distinctText(text, row, neighbors) {
    const inRow = sharedLength(text, row);
    const from = (inRow >= 0 ? inRow : sharedLength(text, neighbors)) - SHARED_SHOWN;
    return text.length > CELL_LETTERS && from > SHARED_SHOWN ? `…${text.slice(from)}` : text;
}

function entrySign(cell) {
    if (cell?.applied)
        return "●";
    return cell?.committed ? "✓" : "";
}

class Nodes {
    constructor(root, run) {
        this.run = run;
        this.lanes = [...run.lanes.keys()];
        const isSeen = (field) => run.states.some((states) => states.some((state) => state[field]));
        this.fields = Object.keys(STATE_FIELDS).filter(isSeen);
        const texts = [...new Set(run.log.changes.map((change) => change.text ?? ""))].sort();
        this.neighbors = new Map(texts.map((text, i) => [text, [texts[i - 1], texts[i + 1]]]));
        this.states = element("div");
        this.states.tabIndex = 0;
        this.log = element("div", "log");
        this.log.tabIndex = 0;
        this.log.hidden = !run.log.changes.length;
        this.log.setAttribute("role", "group");
        this.log.setAttribute("aria-label", "The nodes' logs");
        root.replaceChildren(this.states, this.log);
    }

    show(row) {
        if (this.fields.length)
            this.showStates(row);
        if (!this.log.hidden)
            this.showLogs(row);
    }

    makeTable(className, corner, lines) {
        const names = [corner, ...this.run.lanes.map((lane) => lane.name)];
        const head = element("tr", "", ...names.map((name) => heading("col", name)));
        return element("table", className, element("thead", "", head), element("tbody", "", ...lines));
    }

    showStates(row) {
        const lines = this.fields.map((field) => {
            const cells = this.lanes.map((lane) => this.stateCell(row, lane, field));
            return element("tr", "", heading("row", STATE_FIELDS[field]), ...cells);
        });
        const table = this.makeTable("states", "node", lines);
        table.prepend(element("caption", "", "As last seen, after ", element("code", "", row.name)));
        this.states.replaceChildren(table);
    }

    stateCell(row, lane, field) {
        const state = this.run.stateAt(lane, row.serial);
        const now = state?.[field] || "–";
        const before = this.run.stateAt(lane, row.serial - 1)?.[field] || "–";
        const cell = element("td", field === "role" || state?.role === "stopped" ? state?.role : "", now);
        cell.title = now;
        if (field === "last" && state?.inferred) {
            cell.prepend("~");
            cell.title += " (inferred)";
        }
        cell.classList.toggle("changed", now !== before);
        if (now !== before && before !== "–")
            cell.append(" ", element("span", "was", `(was ${before})`));
        return cell;
    }

    showLogs(row) {
        const {first, last, divergent, full, changes} = this.run.log;
        const states = this.lanes.map((lane) => this.run.stateAt(lane, row.serial));
        const now = this.run.logsAt(row.order);
        const before = row.step ? this.run.logsAt(row.order - 1) : now;
        const filled = [...now, ...before].flatMap((log) => [...log.values()].filter(entryText));
        const end = Math.max(0, ...filled.map((cell) => cell.index), ...states.map((state) => state?.last ?? 0));
        const isKnown = !full || row.order < changes.at(-1).order;

        // One row stands for the indexes that no log has any more.
        const begin = Math.max(first, Math.min(end, ...filled.map((cell) => cell.index - 1)));
        const indexes = Array.from({length: isKnown ? Math.min(end, last) - begin + 1 : 0}, (_, i) => begin + i);
        if (isKnown && divergent && !indexes.includes(divergent))
            indexes.splice(divergent < begin ? 0 : indexes.length, 0, divergent);
        const lines = [];
        for (const index of indexes) {
            const texts = now.map((log) => log.get(index)?.text ?? "");
            const cells = states.map(
                (state, lane) => this.logCell(index, now[lane].get(index), before[lane].get(index), state, texts));
            const isDivergent = index === divergent;
            lines.push(element("tr", isDivergent ? "divergent" : "", heading("row", isDivergent ? `✗ ${index}` : index),
                               ...cells));
        }
        this.log.replaceChildren(this.makeTable("", "index", lines));
        if (filled.some((cell) => cell.inferred))
            this.log.append(element("p", "hint", "~ inferred from messages; the node may hold another entry."));
        if (first > 1 || end > last || !isKnown) {
            const limit = isKnown ? `has only indexes ${first} to ${last}` : "lacks the logs of this moment";
            this.log.append(element("p", "hint", `This file ${limit}. drd blame shows any index.`));
        }

        const changed = [...this.log.querySelectorAll(".changed")].at(-1);
        const target = changed ?? this.log.querySelector(".divergent") ?? lines.at(-1);
        if (target)
            reveal(this.log, target);
    }

    logCell(index, now, before, state, texts) {
        const cell = element("td");
        if (entryText(now)) {
            cell.className = `t${now.term % TERM_COLORS}`;
            cell.title = `term ${now.term}: ${now.text}${now.inferred ? " (inferred)" : ""}`;
            const term = element("strong", "", `${now.inferred ? "~" : ""}${now.term}`);
            const text = distinctText(now.text, texts, this.neighbors.get(now.text));
            cell.append(element("div", "entry", element("span", "sign", entrySign(now)), term, ` ${text}`));
        } else if (index <= state?.snapshot) {
            cell.append("snapshot");
        } else if (index <= state?.last) {
            // DRD no longer knows the entry. That is no change of the node's log.
            cell.append("?");
            return cell;
        }

        const isReplaced = entryText(now) !== entryText(before);
        cell.classList.toggle("changed", isReplaced || entrySign(now) !== entrySign(before));
        if (isReplaced && entryText(before))
            cell.append(" ", element("span", "was", `(was ${entryText(before)})`));
        return cell;
    }
}
