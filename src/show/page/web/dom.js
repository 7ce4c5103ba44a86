// Small tools for all panes. Recorded text is data: it only ever becomes a text node.
"use strict";

function element(tag, className, ...children) {
    const made = document.createElement(tag);
    if (className)
        made.className = className;
    made.append(...children);
    return made;
}

/** Adds an SVG element to `parent`. */
function draw(parent, tag, attributes, ...children) {
    const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
    for (const name in attributes)
        made.setAttribute(name, attributes[name]);
    made.append(...children);
    parent.append(made);
    return made;
}

function button(text, description, action) {
    const made = element("button", "", text);
    made.type = "button";
    made.title = description;
    made.addEventListener("click", action);
    return made;
}

/** Scrolls only `box`, and only if `item` is not well inside it. */
function reveal(box, item) {
    const outer = box.getBoundingClientRect();
    const inner = item.getBoundingClientRect();
    const margin = Math.min(20, outer.height / 8);
    if (inner.top < outer.top + margin || inner.bottom > outer.bottom)
        box.scrollTop += inner.top - outer.top - Math.max(outer.height - inner.height, 0) * 0.6;
}

/** The index of the last item whose serial is at most `serial`, or -1. The list is sorted by serials. */
function indexUpTo(list, serial) {
    let low = 0;
    let high = list.length;
    while (low < high) {
        const middle = (low + high) >> 1;
        if (list[middle].serial <= serial)
            low = middle + 1;
        else
            high = middle;
    }
    return low - 1;
}

function countText(number) {
    return number.toLocaleString("en");
}

function durationText(ns) {
    if (ns < 1e6)
        return `${Math.round(ns / 1e3)} us`;
    return ns < 1e9 ? `${(ns / 1e6).toFixed(1)} ms` : `${(ns / 1e9).toFixed(2)} s`;
}

function shellWord(text) {
    return /^[\w@./][\w@./#:=+,-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function say(text) {
    document.getElementById("said").textContent = text;
}

function addCopyButton(command) {
    const code = command.querySelector("code");
    const copy = button("Copy", "Copy this command", async () => {
        try {
            await navigator.clipboard.writeText(code.textContent);
        } catch {
            // A page that came over plain HTTP has no clipboard.
            getSelection().selectAllChildren(code);
            document.execCommand("copy");
        }
        say(`Copied: ${code.textContent}`);
    });
    copy.className = "copy";
    command.append(copy);
}
