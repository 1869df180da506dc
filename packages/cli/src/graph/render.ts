import type { DependencyStatus, GraphAnswer, PlanAnswer, RefusalAnswer } from '@idunn/client';
import { short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

type Target = GraphAnswer['targets'][number];
type Need = NonNullable<PlanAnswer['graph']>['dependencies'][number] | DependencyStatus;

const needText = ({ capability, schema }: Need): string =>
  schema.startsWith(`${capability}/`) ? schema : `${capability} (${schema})`;
const addressText = ({ address }: Need): string | null => (address ? `${address.host}:${address.port}` : null);

function edgeText(need: Need, arrow: string): string {
  if (need.schema === 'link' && !need.address) {
    const through = 'through' in need ? need.through : 'link' in need ? need.link?.through : undefined;
    return `${need.provider}${through ? `, over the ${through.join(' and the ')}` : ''}`;
  }
  const providerText = [need.provider, addressText(need)].filter((part) => part !== null).join(' at ');
  return `${needText(need)}, ${need.kind} ${arrow} ${providerText || 'nobody'}`;
}

export function dependencyLine(need: DependencyStatus, style: Style): string {
  const { yes, no, arrow } = signsOf(style);
  const paint = need.kind === 'optional' ? style.note : style.bad;
  const state = need.ready ? style.good(`${yes} Ready`) : paint(`${no} ${printable(need.because ?? '')}`);
  return `needs   ${edgeText(need, arrow)}  ${state}`;
}

const relations = ({ after, before, conflicts }: Pick<Target, 'after' | 'before' | 'conflicts'>): [string, string][] =>
  Object.entries({ after, before, conflicts }).flatMap(([name, targets]): [string, string][] =>
    targets.length === 0 ? [] : [[name, targets.join(', ')]],
  );

/** The rows that show a plan's dependencies, ordering and conflicts. */
export const graphRows = ({ graph }: PlanAnswer): [string, string][] =>
  graph === undefined
    ? []
    : [...graph.dependencies.map((need): [string, string] => ['needs', edgeText(need, 'from')]), ...relations(graph)];

const stateLabels = ({ desired, expected, ready, phase }: Target): string[] => [
  `desired ${desired}`,
  expected === null ? 'not Expected' : `Expected ${short(expected)}`,
  ready ? 'Ready' : 'not Ready',
  ...(phase === null ? [] : [`at ${phase}`]),
];

const VOUCHED = { ready: 'Ready', 'not-ready': 'not Ready', unobserved: 'not observed' } as const;

/** The observer's verdict on each version of a service. */
function signedLines({ signed, expected }: Target, style: Style): string[] {
  if (signed === undefined) return [];
  if (signed.refusal !== null) {
    return [`signed  ${style.bad('no verdict')}  ${printable(`${signed.refusal.reason} ${signed.refusal.remedy}`)}`];
  }
  if (signed.incarnations.length === 0)
    return [`signed  ${expected === null ? 'no version runs' : 'not observed, because a static site has no process'}`];
  return signed.incarnations.map(({ role, state, capacity, dependencies }) => {
    const facts = [
      state === 'unobserved' ? 'Ready as far as it is observed' : VOUCHED[state],
      ...dependencies.map((need) => `${need.provider ?? need.capability} is ${VOUCHED[need.state]}`),
      ...(capacity === null ? [] : [`capacity ${capacity.available} of ${capacity.total} available`]),
    ];
    return `signed  ${role === 'admitted' ? 'live' : 'new'} version ${facts.join('; ')}`;
  });
}

export function renderGraph({ targets, refusal }: GraphAnswer, style: Style): string[] {
  if (targets.length === 0) return ['No service yet: add a file under bindings in the fleet’s directory.'];
  const signs = signsOf(style);
  const refusalText = ({ code, reason, remedy }: RefusalAnswer): string =>
    `${style.bad(code)}  ${printable(reason)} ${printable(remedy)}`;
  const blockedByBlocker = Map.groupBy(
    targets.flatMap(({ target, blockedBy }) => blockedBy.map((by) => ({ target, by }))),
    ({ by }) => by,
  );

  const lines = targets.flatMap((node) => {
    const blocks = blockedByBlocker.get(node.target)?.map(({ target }) => target);
    const branches = [
      ...node.capabilities.map(
        ({ name, schema, compatible }) => `offers  ${name}: ${[schema, ...compatible].join(', ')}`,
      ),
      ...node.dependencies.map((need) => dependencyLine(need, style)),
      ...relations(node).map(([name, text]) => `${name.padEnd(7)} ${text}`),
      ...(node.blockedBy.length === 0 ? [] : [`${style.bad('blocked')} by ${node.blockedBy.join(', ')}`]),
      ...(blocks === undefined ? [] : [`${style.bad('blocks')}  ${blocks.join(', ')}`]),
      ...signedLines(node, style),
      ...(node.refusal === null ? [] : [refusalText(node.refusal)]),
    ];
    const stateText = style.isBrief ? (node.ready ? 'ready' : 'not ready') : stateLabels(node).join(', ');
    return [
      `${style.bold(node.target)}  ${stateText}`,
      ...branches.map((line, index) => `  ${index === branches.length - 1 ? signs.last : signs.branch} ${line}`),
    ];
  });
  return refusal === null ? lines : [...lines, '', `idunn up would refuse: ${refusalText(refusal)}`];
}

/**
 * Renders the graph in Graphviz's DOT format. Arrows point to providers. Red marks what is not Ready, dashed lines are
 * optional dependencies, and dotted lines are ordering rules and conflicts.
 */
export function renderDot({ fleet, targets }: GraphAnswer): string[] {
  const quoted = JSON.stringify;
  const edge = (from: string, to: string, label: string, attributes = ''): string =>
    `  ${quoted(from)} -> ${quoted(to)} [label=${quoted(label)}${attributes}];`;
  const red = (isReady: boolean): string => (isReady ? '' : ', color=red');
  const lines = targets.flatMap((node) => [
    `  ${quoted(node.target)} [label=${quoted([node.target, ...stateLabels(node)].join('\n'))}, ` +
      `shape=box${red(node.ready)}];`,
    ...node.dependencies.map((need) => {
      const to = need.provider ?? addressText(need) ?? `no provider of ${need.capability}`;
      const style = need.kind === 'optional' ? ', style=dashed' : '';
      return edge(node.target, to, `${needText(need)}\n${need.kind}`, style + red(need.ready));
    }),
    ...node.after.map((other) => edge(node.target, other, 'after', ', style=dotted')),
    ...node.before.map((other) => edge(other, node.target, 'after', ', style=dotted')),
    ...node.conflicts.map((other) => edge(node.target, other, 'conflicts', ', style=dotted, dir=none')),
  ]);
  return [`digraph ${quoted(fleet)} {`, ...lines, '}'];
}
