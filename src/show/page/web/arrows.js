// The picture beside the diagram's rows: a lane for each node, a dot for each row, and an arrow for each message.
//
// An arrow joins its two rows. If one of them is hidden, the arrow is level. So a step always shows the request that it
// got beside the reply that it sent.

const DOT_RADIUS = 4;
const TIP_LENGTH = 6;

class Arrows {
    /** `heights` maps each drawn row to its y, in their order. `pitch` is the distance between two lanes. */
    constructor(svg, run, heights, pitch, go) {
        this.go = go;
        this.svg = svg;
        this.run = run;
        this.heights = heights;
        this.pitch = pitch;
    }

    x(lane) {
        return this.pitch * ((lane === TEST_LANE ? this.run.lanes.length : lane) + 0.5);
    }

    render(present, bottom) {
        this.svg.replaceChildren();
        this.svg.setAttribute("width", this.pitch * (this.run.lanes.length + 1));
        this.svg.setAttribute("height", bottom);
        for (const lane of [...this.run.lanes.keys(), TEST_LANE])
            this.drawLane(lane, bottom);
        for (const row of this.heights.keys())
            row.messages.forEach((message, i) => this.drawMessage(row, message, i, present));
        this.heights.forEach((y, row) => this.drawDot(row, y));
    }

    drawLane(lane, bottom) {
        const segments = [];
        this.heights.forEach((y, row) => {
            const role = this.run.stateAt(lane, row.serial)?.role ?? "unknown";
            if (role !== segments.at(-1)?.role)
                segments.push({role, y});
        });
        segments.forEach(({role, y}, i) => {
            draw(this.svg, "path", {d: `M${this.x(lane)} ${y}V${segments[i + 1]?.y ?? bottom}`, class: `lane ${role}`});
        });
    }

    drawDot(row, y) {
        if (row.injected) {
            draw(this.svg, "path", {d: `M4 ${y}H${this.x(TEST_LANE) + 8}`, class: "injected"});
            return;
        }
        draw(this.svg, "rect", {
            x: this.x(row.lane) - DOT_RADIUS,
            y: y - DOT_RADIUS,
            width: 2 * DOT_RADIUS,
            height: 2 * DOT_RADIUS,
            rx: row.step ? DOT_RADIUS : 0,
            class: row.tags.size ? "dot bad" : "dot",
        });
    }

    drawMessage(row, message, position, present) {
        const other = this.run.bySerial.get(message.other);
        const isJoined = this.heights.has(other);
        if (isJoined && message.sent) // Its receiver draws it.
            return;

        const shift = isJoined ? 0 : Math.min(position, 2) * 6 - 3;
        const near = {x: this.x(row.lane), y: this.heights.get(row) + shift};
        const far =
            isJoined ? {x: this.x(other.lane), y: this.heights.get(other)} : {x: this.x(message.peer), y: near.y};
        const path = message.sent ? this.arrowPath(near, far, message.lost) : this.arrowPath(far, near, false);
        const arrow = draw(this.svg, "path", {d: path, class: `arrow ${row.group}`});
        arrow.classList.toggle("lost", message.lost === true);
        arrow.classList.toggle("chosen", row === present || other === present);

        // An arrow crosses other rows, and is too thin to hit.
        const handle = draw(this.svg, "path", {"d": path, "class": "handle", "data-serial": row.serial});
        handle.addEventListener("click", () => this.go(row, {message}));
    }

    arrowPath(from, to, isLost) {
        const angle = Math.atan2(to.y - from.y, to.x - from.x);
        const gap = isLost ? this.pitch / 3 : DOT_RADIUS + 1;
        const end = `${to.x - gap * Math.cos(angle)} ${to.y - gap * Math.sin(angle)}`;
        const barb = (turn) =>
            `M${end}l${- TIP_LENGTH * Math.cos(angle + turn)} ${- TIP_LENGTH * Math.sin(angle + turn)}`;
        const tip = isLost ? "m-3 -3l6 6m0 -6l-6 6" : barb(0.45) + barb(-0.45);
        return `M${from.x} ${from.y}L${end}${tip}`;
    }
}
