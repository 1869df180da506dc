/** A canonical text for a value: keys sorted, times relative to now, and nothing that only people read. */
export function plain(value: unknown, nowMs: number): string {
  return render(value, nowMs).text;
}

interface Rendered {
  readonly text: string;
  /** Whether the value contains no time, so that its text is always the same. */
  readonly timeless: boolean;
}

/** The texts of values that contain no time. Caching is safe, because values are replaced and never mutated. */
const cache = new WeakMap<object, Rendered>();

/**
 * The canonical text omits these fields. Each is only for people, only records a time, or follows from the activation
 * that is named next to it.
 */
const LEFT_OUT: ReadonlySet<string> = new Set([
  'admittedAt',
  'runningSince',
  'observedAtMs',
  'reason',
  'remedy',
  'detail',
  'what',
  'publicKey',
  'keyId',
  'endpoint',
  'argv',
  'identity',
  'plans',
  'plan',
  'build',
  'revision',
  'rules',
  'decisions',
  'begunAt',
]);

function render(value: unknown, nowMs: number): Rendered {
  if (typeof value !== 'object' || value === null) return { text: String(value), timeless: true };
  const cached = cache.get(value);
  if (cached !== undefined) return cached;
  const rendered = Array.isArray(value)
    ? renderArray(value, nowMs)
    : renderObject(value as Record<string, unknown>, nowMs);
  if (rendered.timeless) cache.set(value, rendered);
  return rendered;
}

function renderArray(value: readonly unknown[], nowMs: number): Rendered {
  const items = value.map((item) => render(item, nowMs));
  return { text: `[${items.map(({ text }) => text).join()}]`, timeless: items.every(({ timeless }) => timeless) };
}

function renderObject(value: Readonly<Record<string, unknown>>, nowMs: number): Rendered {
  if ('monotonicMs' in value) return { text: `@${distance(value['monotonicMs'] as number, nowMs)}`, timeless: false };
  // A rollout window's clock is reduced to whether the window is full. The move "a moment passes" fills the window, but
  // the instants between steps do not.
  if ('elapsedMs' in value) {
    const { atMs: _, begunMs: _begun, elapsedMs, ...clock } = value;
    return renderObject({ ...clock, isFull: (elapsedMs as number) >= 1 }, nowMs);
  }

  const keys = Object.keys(value);
  if (keys[0] !== undefined && hasIdentifier(keys[0])) return renderIdMap(value, keys, nowMs);
  let text = '{';
  let timeless = true;
  for (const name of keys.sort()) {
    const item = value[name];
    if (LEFT_OUT.has(name) || item === undefined) continue;
    const part = render(item, nowMs);
    text += `${name}:${part.text};`;
    timeless &&= part.timeless;
  }
  return { text: `${text}}`, timeless };
}

/** Renders a map whose keys are identifiers. Their numbers must not matter, so entries are sorted by content. */
function renderIdMap(value: Readonly<Record<string, unknown>>, keys: readonly string[], nowMs: number): Rendered {
  const parts = keys.map((name) => {
    const { text, timeless } = render(value[name], nowMs);
    return { text: `${name}:${text}`, timeless };
  });
  return { text: nameless(parts.map(({ text }) => text)).join(), timeless: parts.every(({ timeless }) => timeless) };
}

export const IDS = /\b(?:act|tx|req|nonce)-\d+/g;
const hasIdentifier = (key: string): boolean => key.search(IDS) >= 0;

/** Sorts texts as if they had no identifiers. */
export const nameless = (texts: readonly string[]): readonly string[] =>
  texts
    .map((text) => ({ text, bare: text.replace(IDS, '') }))
    .sort((a, b) => (a.bare < b.bare ? -1 : a.bare > b.bare ? 1 : 0))
    .map(({ text }) => text);

/** Whole milliseconds from now. The instants between steps round to zero. */
export const distance = (atMs: number, nowMs: number): number => Math.round(atMs - nowMs);
