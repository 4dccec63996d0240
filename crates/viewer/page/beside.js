// The picture of another run below the first one. What happens in both runs has the same place in both pictures, and the first
// difference is marked.

// Pairs of events that belong together, in order, and the first pair that differs.
function pairsOf(run, other) {
  const [mine, theirs] = [run, other].map(decisionsOf), { rows, same, first } = comparison([run, other]);
  const equal = mine.slice(0, first < 0 ? mine.length : same).map((one, at) => [one.place, theirs[at].place]);
  const later = rows.filter(([one, another]) => one && another).map((row) => row.map((cell) => cell.place));
  return { pairs: [...equal, ...later], difference: rows[first]?.map((cell) => cell?.place) };
}

// Stretches both axes so that pairs have the same place, and everything between two pairs has the room that it needs in both runs.
function joinAxes(axes, pairs) {
  const made = axes.map((axis) => new Float64Array(axis.begins.length)), next = [0, 0];
  let from = [0, 0], joint = 0;
  const ends = [...pairs.map((pair) => pair.map((place, side) => axes[side].begins[place])), axes.map((axis) => axis.length)];
  ends.forEach((end, number) => {
    const width = Math.max(...end.map((here, side) => here - from[side])), isLast = number === ends.length - 1;
    axes.forEach(({ begins }, side) => {
      const scale = end[side] > from[side] ? width / (end[side] - from[side]) : 0;
      for (; next[side] < begins.length && (isLast || begins[next[side]] < end[side]); next[side]++) {
        made[side][next[side]] = joint + (begins[next[side]] - from[side]) * scale;
      }
    });
    joint += width;
    from = end;
  });
  axes.forEach((axis, side) => {
    made[side][made[side].length - 1] = joint;
    Object.assign(axis, { begins: made[side], length: joint });
  });
}

// Gives both timelines one scale. Simulated time is the same scale in all runs.
function putBeside(timeline, beside, { pairs, difference }) {
  [timeline.difference, beside.difference] = difference ?? [];
  if (timeline.axis.scale !== "time") joinAxes([timeline.axis, beside.axis], pairs);
  else for (const { axis } of [timeline, beside]) axis.length = Math.max(timeline.axis.length, beside.axis.length);
  timeline.whole();
}
