// Where the nodes of a drawn network are: nodes that are connected draw together, and all push each other away. So the parts
// of a broken network drift apart.

const manyRounds = 300;
const fewRounds = 100;

/** Keeps parts without connections near the others. */
const gravity = 1.5;

const circle = (count) =>
  Array.from({ length: count }, (_, index) => {
    const angle = (2 * Math.PI * (index + (count % 2 ? 0 : 0.5))) / count - Math.PI / 2;
    return { x: Math.cos(angle), y: Math.sin(angle) };
  });

/**
 * Places between 0 and 1 in both directions. The same network has the same places.
 *
 * @param {number[][]} neighbours the neighbours of each node.
 * @param {{x: number, y: number}[]} before the places of these nodes until now; they move as little as is needed.
 */
function arrange(neighbours, before = null) {
  const size = neighbours.length;
  if (size === 1) return [{ x: 0.5, y: 0.5 }];
  const places = before?.length === size ? before.map(({ x, y }) => ({ x: 2 * x - 1, y: 2 * y - 1 })) : circle(size);
  const ideal = 1.6 / Math.sqrt(size);
  const rounds = before ? fewRounds : manyRounds;
  for (let round = 0; round < rounds; round++) {
    const reach = 0.12 * (1 - round / rounds) + 0.001;
    const pushes = places.map((place, one) => push(place, one, places, neighbours, ideal));
    places.forEach((place, index) => {
      const { x, y } = pushes[index];
      const length = Math.hypot(x, y) || 1;
      place.x += (x / length) * Math.min(length, reach);
      place.y += (y / length) * Math.min(length, reach);
    });
  }
  return fit(places);
}

/**
 * Arranges each side of a partition in its own vertical band. Nodes that are alone on their side share the last band.
 *
 * @param {number[]} sides the side of each node; all are 0 without a partition.
 * @returns the `places`, and the horizontal positions of the `borders` between the bands.
 */
export function arrangeSides(neighbours, sides, before = null) {
  const groups = [...Map.groupBy(sides.keys(), (node) => sides[node])].sort((a, b) => a[0] - b[0]).map(([, nodes]) => nodes);
  if (groups.length === 1) return { places: arrange(neighbours, before), borders: [] };
  const isBand = (nodes, index) => index === 0 || nodes.length > 1;
  const bands = [...groups.filter(isBand), groups.filter((nodes, index) => !isBand(nodes, index)).flat()].filter((nodes) => nodes.length);
  const weights = bands.map((nodes) => Math.sqrt(nodes.length));
  const total = weights.reduce((sum, weight) => sum + weight);
  const [places, borders] = [[], []];
  let left = 0;
  bands.forEach((nodes, band) => {
    const width = weights[band] / total;
    const local = nodes.map((node) => neighbours[node].map((other) => nodes.indexOf(other)).filter((index) => index >= 0));
    const inner = nodes.length === 2 ? [{ x: 0.5, y: 0 }, { x: 0.5, y: 1 }] : arrange(local);
    const [start, end] = [band === 0 ? 0 : 0.25, band === bands.length - 1 ? 1 : 0.75];
    nodes.forEach((node, index) => (places[node] = { x: left + width * (start + (end - start) * inner[index].x), y: inner[index].y }));
    if (band > 0) borders.push(left);
    left += width;
  });
  return { places, borders };
}

/** What moves a node in one round (Fruchterman and Reingold, 1991). Many connections together pull like four. */
function push(place, one, places, neighbours, ideal) {
  let [x, y] = [-gravity * place.x, -gravity * place.y];
  places.forEach((other, index) => {
    if (index === one) return;
    const [dx, dy] = [place.x - other.x, place.y - other.y];
    const distance = Math.max(0.01, Math.hypot(dx, dy));
    const away = (ideal * ideal) / distance;
    x += (dx / distance) * away;
    y += (dy / distance) * away;
  });
  const strength = Math.min(1, 4 / neighbours[one].length);
  for (const index of neighbours[one]) {
    const [dx, dy] = [places[index].x - place.x, places[index].y - place.y];
    const pull = (strength * Math.hypot(dx, dy)) / ideal;
    x += dx * pull;
    y += dy * pull;
  }
  return { x, y };
}

function fit(places) {
  const span = (values) => [Math.min(...values), Math.max(...values)];
  const [[left, right], [top, bottom]] = [span(places.map(({ x }) => x)), span(places.map(({ y }) => y))];
  const scale = (value, low, high) => (high - low < 0.001 ? 0.5 : (value - low) / (high - low));
  return places.map(({ x, y }) => ({ x: scale(x, left, right), y: scale(y, top, bottom) }));
}
