import type { Outcome } from './conversation.ts';
import { isAhead, type Message } from './message.ts';

/** One thing that a side heard through the router and not straight, or otherwise; `null`: not at all. */
export interface Difference {
  readonly what: string;
  readonly straight: string | null;
  readonly through: string | null;
}

/** Every difference between what was heard straight and through the router; framing and order of fields apart. */
export function differences(straight: Outcome, through: Outcome): readonly Difference[] {
  return [
    ...different('waited in vain', straight.missed.join('; '), through.missed.join('; ')),
    ...different('ended by', straight.endedBy, through.endedBy),
    ...different('tunnelled to the client', straight.tunnelled.toClient, through.tunnelled.toClient),
    ...different('tunnelled to the service', straight.tunnelled.toService, through.tunnelled.toService),
    ...pairs(straight.requests, through.requests).flatMap(([one, other]) => inMessage('request', one, other)),
    ...pairs(straight.answers, through.answers).flatMap(([one, other]) =>
      inMessage(isAhead(one?.start ?? other?.start ?? '') ? 'ahead' : 'answer', one, other),
    ),
  ];
}

const different = (what: string, straight: string | null, through: string | null): readonly Difference[] =>
  straight === through ? [] : [{ what, straight, through }];

function pairs<T>(some: readonly T[], others: readonly T[]): readonly (readonly [T | null, T | null])[] {
  return Array.from({ length: Math.max(some.length, others.length) }, (_, at) => [
    some[at] ?? null,
    others[at] ?? null,
  ]);
}

function inMessage(
  kind: 'request' | 'ahead' | 'answer',
  one: Message | null,
  other: Message | null,
): readonly Difference[] {
  if (one === null || other === null) return different(kind, one?.start ?? null, other?.start ?? null);
  const parts = kind === 'request' ? ['method', 'target', 'version'] : ['version', 'status', 'reason'];
  const [first, second] = [one, other].map(({ start }) => /^(\S*) (\S*) ?(.*)$/.exec(start)?.slice(1) ?? [start]);
  const names = new Set([...one.fields, ...other.fields].map(([name]) => name.toLowerCase()));
  return [
    ...parts.flatMap((part, at) => different(`${kind}: ${part}`, first?.[at] ?? null, second?.[at] ?? null)),
    ...[...names].flatMap((name) =>
      different(`${kind}: ${name}`, valuesOf(one.fields, name), valuesOf(other.fields, name)),
    ),
    ...(kind === 'request' && isCutShort(one, other)
      ? different('request: rest', 'sent', 'kept back')
      : [
          ...different(`${kind}: body`, one.body, other.body),
          ...different(`${kind}: trailers`, JSON.stringify(one.trailers), JSON.stringify(other.trailers)),
          ...different(`${kind}: whole`, String(one.whole), String(other.whole)),
        ]),
  ];
}

/** A service that waited for the rest would have waited in vain, which is a difference of its own. */
const isCutShort = (one: Message, other: Message): boolean =>
  one.whole && !other.whole && one.body.startsWith(other.body);

function valuesOf(fields: Message['fields'], name: string): string | null {
  const values = fields.filter(([own]) => own.toLowerCase() === name).map(([, value]) => value);
  return values.length === 0 ? null : values.join(' | ');
}
