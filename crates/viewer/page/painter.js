// Two painters with the same methods: one draws on a canvas, the other writes an SVG picture.

const FONT = "12px system-ui, sans-serif", PATTERN = 8;

// The colours of the style sheet. The browser resolves light-dark() only for an element, and this takes long.
let palette = null;
function ink(name) {
  if (!palette) {
    const probe = by("legend"), names = ["ink", "soft", "line", "panel", "mark", "bad", "lead", "vote", "ground"];
    palette = {};
    for (const one of names) {
      probe.style.color = `var(--${one})`;
      palette[one] = getComputedStyle(probe).color;
    }
    probe.style.color = "";
    palette.isDark = matchMedia("screen and (prefers-color-scheme: dark)").matches;
  }
  return palette[name];
}

// Red is reserved for faults, so no epoch has a hue near it.
const EPOCH_HUES = [212, 48, 140, 275, 182, 85, 240, 160];

function epochColour(epoch, strength) {
  return `hsl(${EPOCH_HUES[(epoch ?? 0) % EPOCH_HUES.length]} 55% ${ink("isDark") ? 19 + strength * 13 : 94 - strength * 30}%)`;
}

const WIDTHS = new Map();

class CanvasPainter {
  constructor(canvas, height) {
    const scale = devicePixelRatio || 1, width = canvas.clientWidth;
    this.pen = canvas.getContext("2d");
    const size = [Math.round(width * scale), Math.round(height * scale)];
    // A canvas with a new size changes the layout of the page, which takes time.
    if (canvas.width !== size[0] || canvas.height !== size[1]) {
      canvas.style.height = `${height}px`;
      [canvas.width, canvas.height] = size;
    }
    this.pen.setTransform(scale, 0, 0, scale, 0, 0);
    this.pen.clearRect(0, 0, width, height);
    this.pen.font = FONT;
    this.patterns = new Map();
  }

  rect(x, y, width, height, fill) {
    this.pen.fillStyle = fill;
    this.pen.fillRect(x, y, width, height);
  }

  // `points` has four numbers for each line.
  lines(points, stroke, width = 1, dash = []) {
    const { pen } = this;
    pen.strokeStyle = stroke;
    pen.lineWidth = width;
    pen.setLineDash(dash);
    pen.beginPath();
    for (let at = 0; at < points.length; at += 4) {
      pen.moveTo(points[at], points[at + 1]);
      pen.lineTo(points[at + 2], points[at + 3]);
    }
    pen.stroke();
  }

  circle(x, y, radius, fill) {
    this.pen.fillStyle = fill;
    this.pen.beginPath();
    this.pen.arc(x, y, radius, 0, 7);
    this.pen.fill();
  }

  text(text, x, y, fill) {
    this.pen.fillStyle = fill;
    this.pen.fillText(text, x, y);
  }

  width(text) {
    if (!WIDTHS.has(text)) WIDTHS.set(text, this.pen.measureText(text).width);
    return WIDTHS.get(text);
  }

  // Covers an area with lines that lean, so that it differs from other areas without its colour.
  hatch(x, y, width, height, stroke, isUpright = false) {
    const key = stroke + isUpright;
    if (!this.patterns.has(key)) {
      const tile = document.createElement("canvas");
      tile.width = tile.height = PATTERN;
      const pen = tile.getContext("2d");
      pen.strokeStyle = stroke;
      pen.lineWidth = isUpright ? 2 : 0.8;
      pen.beginPath();
      for (const shift of isUpright ? [PATTERN / 2] : [0, PATTERN, 2 * PATTERN]) {
        pen.moveTo(isUpright ? shift : shift - PATTERN, PATTERN);
        pen.lineTo(shift, 0);
      }
      pen.stroke();
      this.patterns.set(key, this.pen.createPattern(tile, "repeat"));
    }
    this.rect(x, y, width, height, this.patterns.get(key));
  }
}

class SvgPainter {
  constructor(measure) {
    this.measure = measure;
    this.parts = [];
    this.patterns = new Map();
  }

  rect(x, y, width, height, fill) { this.add("rect", { x, y, width, height, fill }); }
  circle(x, y, radius, fill) { this.add("circle", { cx: x, cy: y, r: radius, fill }); }
  text(text, x, y, fill) { this.add("text", { x, y, fill }, text); }
  width(text) { return this.measure.width(text); }

  lines(points, stroke, width = 1, dash = []) {
    let path = "";
    for (let at = 0; at < points.length; at += 4) path += `M${points.slice(at, at + 2).map(short)}L${points.slice(at + 2, at + 4).map(short)}`;
    if (path) this.add("path", { d: path, stroke, "stroke-width": width, ...(dash.length && { "stroke-dasharray": dash.join(" ") }), fill: "none" });
  }

  hatch(x, y, width, height, stroke, isUpright = false) {
    const key = stroke + isUpright;
    if (!this.patterns.has(key)) this.patterns.set(key, { id: `p${this.patterns.size}`, stroke, isUpright });
    this.rect(x, y, width, height, `url(#${this.patterns.get(key).id})`);
  }

  // Moves everything that `paint` draws down by `y`.
  below(y, paint) {
    this.parts.push(`<g transform="translate(0 ${y})">`);
    paint();
    this.parts.push("</g>");
  }

  add(name, attributes, text = "") {
    const safe = (value) => String(typeof value === "number" ? short(value) : value).replace(/[<&"]/g, (letter) => `&#${letter.charCodeAt(0)};`);
    const list = Object.entries(attributes).map(([key, value]) => ` ${key}="${safe(value)}"`).join("");
    this.parts.push(`<${name}${list}>${safe(text)}</${name}>`);
  }

  picture(width, height, ground) {
    const patterns = [...this.patterns.values()].map(({ id, stroke, isUpright }) => {
      const lines = isUpright ? `M4 8L4 0` : `M-2 2L2 -2M0 8L8 0M6 10L10 6`;
      return `<pattern id="${id}" width="8" height="8" patternUnits="userSpaceOnUse"><path d="${lines}" stroke="${stroke}" stroke-width="${isUpright ? 2 : 0.8}"/></pattern>`;
    });
    return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif" font-size="12">\n<defs>${patterns.join("")}</defs>\n<rect width="100%" height="100%" fill="${ground}"/>\n${this.parts.join("\n")}\n</svg>\n`;
  }
}

function short(number) {
  return Math.round(number * 10) / 10;
}
