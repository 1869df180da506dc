import { isDeepStrictEqual } from 'node:util';
import { Draw } from '../draw.ts';
import { altered, inPieces, type Side, wellFormed } from './messages.ts';
import { type Parsed, readByNode } from './node-parser.ts';
import { type Passed, passAnswers, passRequests } from './own-parser.ts';

export interface ParserComparison {
  /** Cases in which both passed everything, both stopped at the same message, or the router stopped sooner. */
  readonly counts: Record<Verdict, number>;
  readonly faults: { readonly seed: number; readonly fault: string; readonly text: string }[];
}

type Verdict = 'passed' | 'refused' | 'stricter';

/**
 * Gives seeded messages, most of them altered, to the router's connections and to Node's parser. Whatever the router
 * passes on, Node must read as exactly one message: the same that it read from the sender.
 */
export function compareParsers(
  side: Side,
  seeds: { readonly from: number; readonly count: number },
  pass: (pieces: readonly string[]) => Passed = side === 'request' ? passRequests : passAnswers,
): ParserComparison {
  const comparison: ParserComparison = { counts: { passed: 0, refused: 0, stricter: 0 }, faults: [] };
  for (let seed = seeds.from; seed < seeds.from + seeds.count && comparison.faults.length < 10; seed++) {
    const draw = new Draw(seed);
    let text = wellFormed(draw, side) + (side === 'request' ? wellFormed(draw, side) : '');
    const changes = draw.below(4);
    for (let change = 0; change < changes; change++) text = altered(draw, text);
    const { messages, refused } = readByNode(text, side);
    // A service that was asked once has one final answer.
    const final = side === 'answer' ? messages.findIndex(({ start }) => Number(start) >= 200) : -1;
    const sent = final === -1 ? messages : messages.slice(0, final + 1);
    const [atOnce, piecewise] = [pass([text]), pass(inPieces(draw, text))];
    const verdict = atOnce.whole.length < sent.length ? 'stricter' : refused ? 'refused' : 'passed';
    const fault =
      faultOf(atOnce, sent, side) ??
      faultOf(piecewise, sent, side) ??
      (atOnce.whole.length === piecewise.whole.length ? null : 'it matters how the bytes arrive') ??
      (changes > 0 || (verdict === 'passed' && sent.length > 0) ? null : 'a well-formed message is refused');
    if (fault === null) comparison.counts[verdict]++;
    else comparison.faults.push({ seed, fault, text });
  }
  return comparison;
}

function faultOf({ whole, rest }: Passed, sent: readonly Parsed[], side: Side): string | null {
  for (const [at, text] of whole.entries()) {
    const original = sent[at];
    if (original === undefined) return 'the router passes what Node refuses';
    const { messages, refused } = readByNode(text, side);
    const [passed] = messages;
    if (refused || passed === undefined || messages.length > 1) return 'what is passed on is not one message';
    const framing = passed.fields.filter((field) => /^(?:content-length|transfer-encoding):/.test(field));
    if (!/^(?:content-length: (?:0|[1-9]\d*)|transfer-encoding: chunked|)$/.test(framing.join())) return 'odd framing';
    if (!isDeepStrictEqual(meaningOf(passed), meaningOf(original))) return 'the router reads another message than Node';
  }
  const { messages, refused } = readByNode(rest, side);
  return refused || messages.length > 0 ? 'a broken message is passed on as whole, or with its fault' : null;
}

const OF_ONE_HOP =
  /^(?:connection|keep-alive|te|content-length|transfer-encoding|via|forwarded):|^x-forwarded-|^host: $/;

/** What must arrive as it was sent. */
function meaningOf({ start, fields, body, trailers }: Parsed): unknown {
  return {
    start: start.replace(/ https?:\/\/[^/?]*\/?/i, ' /'),
    fields: endToEnd(fields),
    body,
    trailers: endToEnd(trailers).filter((field) => !field.startsWith('host:')),
  };
}

function endToEnd(fields: readonly string[]): readonly string[] {
  const named = fields
    .flatMap((field) => /^connection: ([^]*)/.exec(field.toLowerCase())?.[1]?.split(/[\t ]*,[\t ]*/) ?? [])
    .filter((name) => name !== 'host');
  return fields.filter((field) => !OF_ONE_HOP.test(field) && !named.includes(field.slice(0, field.indexOf(':'))));
}
