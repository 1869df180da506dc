import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type Alternatives, parseRule } from './traefik-rule.ts';

const SEEDED = { seed: 96, numRuns: 300 };
const HOSTS = ['a.example', 'b.example'];
const PATHS = ['/api', '/docs'];

interface Request {
  readonly host: string;
  readonly pathprefix: string;
}

/** A rule's text, how tightly its outermost operator binds, and what it means. */
interface Rule {
  readonly text: string;
  readonly strength: number;
  readonly matches: (request: Request) => boolean;
}

const call = (name: 'Host' | 'PathPrefix', values: readonly string[]) =>
  fc.tuple(fc.subarray([...values], { minLength: 1 }), fc.constantFrom('`', '"')).map(
    ([chosen, quote]): Rule => ({
      text: `${name}(${chosen.map((value) => quote + value + quote).join(', ')})`,
      strength: 3,
      matches: (request) => chosen.includes(name === 'Host' ? request.host : request.pathprefix),
    }),
  );

/** Writes only the parentheses that the operators' precedence needs. */
const within = ({ text, strength }: Rule, outer: number): string => (strength < outer ? `(${text})` : text);

const { rule } = fc.letrec<{ rule: Rule }>((tie) => ({
  rule: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(call('Host', HOSTS), call('PathPrefix', PATHS)),
    tie('rule').map((one): Rule => ({ text: `!${within(one, 3)}`, strength: 3, matches: (to) => !one.matches(to) })),
    fc.tuple(tie('rule'), tie('rule'), fc.constantFrom('', ' ', '\n')).map(
      ([one, other, space]): Rule => ({
        text: [within(one, 2), '&&', within(other, 2)].join(space),
        strength: 2,
        matches: (request) => one.matches(request) && other.matches(request),
      }),
    ),
    fc.tuple(tie('rule'), tie('rule')).map(
      ([one, other]): Rule => ({
        text: `${one.text} || ${other.text}`,
        strength: 1,
        matches: (request) => one.matches(request) || other.matches(request),
      }),
    ),
  ),
}));

const satisfies = (alternatives: Alternatives, request: Request): boolean =>
  alternatives.some((all) =>
    all.every(({ name, value, isNegated }) => (Object(request)[name] === value) !== isNegated),
  );

test('the alternatives of a rule match exactly the requests that the rule matches', async () => {
  const requests = [...HOSTS, 'c.example'].flatMap((host) =>
    [...PATHS, '/'].map((path) => ({ host, pathprefix: path })),
  );
  await fc.assert(
    fc.property(rule, ({ text, matches }) => {
      const alternatives = parseRule(text);
      assert.ok(alternatives, text);
      for (const request of requests) assert.equal(satisfies(alternatives, request), matches(request), text);
    }),
    SEEDED,
  );
});

test('a rule that has lost a quote or a parenthesis is unreadable, and no text throws', async () => {
  await fc.assert(
    fc.property(rule, fc.nat(), ({ text }, number) => {
      const places = Array.from(text.matchAll(/[()`"]/g), ({ index }) => index);
      const at = places[number % places.length] ?? 0;
      assert.equal(parseRule(text.slice(0, at) + text.slice(at + 1)), null, text);
    }),
    SEEDED,
  );
  const junk = fc.string({ unit: fc.constantFrom('Host', '(', ')', '`', '"', '\\', '!', '&&', '||', ',', ' ', 'a') });
  await fc.assert(
    fc.property(junk, (text) => parseRule(text)?.length !== 0),
    SEEDED,
  );
});

test('a rule that is too deep or would multiply out too far is unreadable', () => {
  assert.equal(parseRule(`${'('.repeat(3_000)}Host(\`a\`)${')'.repeat(3_000)}`), null);
  assert.equal(parseRule(Array(40).fill('(Host(`a`) || Host(`b`))').join(' && ')), null);
});
