// Parses the rule of a Traefik router, such as Host(`a.example`) && (PathPrefix(`/api`) || Path(`/docs`)). Pure.
// The grammar is that of Go's expressions: `!` binds tightest, then `&&`, then `||`.

/** A call with one argument. Version 2's Host(`a`, `b`) becomes two alternatives. */
export interface Matcher {
  /** In lower case. */
  readonly name: string;
  readonly value: string;
  readonly isNegated: boolean;
}

/** A request matches a rule if it satisfies all the matchers of one alternative. */
export type Alternatives = readonly (readonly Matcher[])[];

/** Multiplying out a rule can take exponential room, and a commit may be a stranger's. */
const LIMIT = { characters: 8_192, depth: 32, alternatives: 256 } as const;
const TOKEN = /\s*(`[^`]*`|"(?:[^"\\]|\\.)*"|&&|\|\||[!(),]|\w+|\S)/g;
/** The matchers whose arguments are alternatives. Those of any other, such as Header, belong together. */
const LISTS = ['host', 'hostheader', 'hostregexp', 'path', 'pathprefix', 'method', 'clientip'];

class UnreadableRule extends Error {}

function limited(count: number): void {
  if (count > LIMIT.alternatives) throw new UnreadableRule();
}

function either(one: Alternatives, other: Alternatives): Alternatives {
  limited(one.length + other.length);
  return [...one, ...other];
}

function both(one: Alternatives, other: Alternatives): Alternatives {
  limited(one.length * other.length);
  return one.flatMap((left) => other.map((right) => [...left, ...right]));
}

/** Returns `null` if the text is no rule, or is beyond the limits. */
export function parseRule(text: string): Alternatives | null {
  if (text.length > LIMIT.characters) return null;
  const tokens = Array.from(text.trimEnd().matchAll(TOKEN), ([, token = '']) => token).toReversed();
  const takes = (token: string): boolean => tokens.at(-1) === token && tokens.pop() !== undefined;
  const expect = (pattern: RegExp): string => {
    const token = tokens.pop() ?? '';
    if (!pattern.test(token)) throw new UnreadableRule();
    return token;
  };

  // A negation is passed down to the matchers, and swaps the two operators on its way (De Morgan).
  function disjunction(isNegated: boolean, depth: number): Alternatives {
    let result = conjunction(isNegated, depth);
    while (takes('||')) result = (isNegated ? both : either)(result, conjunction(isNegated, depth));
    return result;
  }
  function conjunction(isNegated: boolean, depth: number): Alternatives {
    let result = operand(isNegated, depth);
    while (takes('&&')) result = (isNegated ? either : both)(result, operand(isNegated, depth));
    return result;
  }
  function operand(isNegated: boolean, depth: number): Alternatives {
    if (depth > LIMIT.depth) throw new UnreadableRule();
    if (takes('!')) return operand(!isNegated, depth + 1);
    const result = takes('(') ? disjunction(isNegated, depth + 1) : call(isNegated);
    expect(/^\)$/);
    return result;
  }
  function call(isNegated: boolean): Alternatives {
    const name = expect(/^[A-Za-z]+$/).toLowerCase();
    expect(/^\($/);
    const values: string[] = [];
    do values.push(expect(/^[`"][^]+$/).slice(1, -1));
    while (takes(','));
    const each = LISTS.includes(name) ? values : [values.join(',')];
    return each.map((value): Alternatives => [[{ name, value, isNegated }]]).reduce(isNegated ? both : either);
  }

  try {
    const result = disjunction(false, 0);
    return tokens.length === 0 ? result : null;
  } catch (error) {
    if (error instanceof UnreadableRule) return null;
    throw error;
  }
}
