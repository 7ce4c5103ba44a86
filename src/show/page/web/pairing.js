// Which row of one run belongs to a row of the other. A later row never gets an earlier mate.

/** The longest list of pairs whose serials rise in both runs. */
function risingPairs(pairs) {
    const ends = []; // by length: the list that ends at the lowest serial of B
    for (const pair of [...pairs].sort((a, b) => a[0] - b[0] || b[1] - a[1])) {
        const length = indexUpTo(ends, pair[1] - 1) + 1;
        ends[length] = {serial: pair[1], pair, before: ends[length - 1]};
    }
    const list = [];
    for (let end = ends.at(-1); end; end = end.before)
        list.push(end.pair);
    return list.reverse();
}

class Pairing {
    /** `pairs` has the serials of the steps that both runs have. The rows at which the page opens belong together. */
    constructor(runs, pairs) {
        const subjects = runs.map((run) => run.subject.serial);
        const hasPoint = runs.every((run) => run.subject.isCompared);
        const crossesPoint = (pair) => (pair[0] - subjects[0]) * (pair[1] - subjects[1]) <= 0;
        this.runs = runs;
        this.pairs = risingPairs(hasPoint ? [subjects, ...pairs.filter((pair) => !crossesPoint(pair))] : pairs);
    }

    /** The same step in the other run. Without one, the row that is as long after their last common step. */
    mateOf(own, row) {
        const [run, other] = [this.runs[own], this.runs[1 - own]];
        const earlier = this.pairs.filter((pair) => pair[own] <= row.serial);
        const [last, next] = [earlier.at(-1), this.pairs[earlier.length]];
        if (last?.[own] === row.serial)
            return other.bySerial.get(last[1 - own]);

        const shift = last ? other.bySerial.get(last[1 - own]).clock - run.bySerial.get(last[own]).clock : 0;
        const between = other.rows.filter((mate) => mate.serial >= (last?.[1 - own] ?? 0) &&
                                                    mate.serial < (next?.[1 - own] ?? Infinity));
        return between.filter((mate) => mate.clock <= row.clock + shift).at(-1) ?? other.rows[0];
    }
}
