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
  const whom = [need.provider, addressText(need)].filter((part) => part !== null).join(' at ');
  return `${needText(need)}, ${need.kind} ${arrow} ${whom || 'nobody'}`;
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

/** The rows of a plan. */
export const graphRows = ({ graph }: PlanAnswer): [string, string][] =>
  graph === undefined
    ? []
    : [...graph.dependencies.map((need): [string, string] => ['needs', edgeText(need, 'from')]), ...relations(graph)];

const truthsOf = ({ desired, expected, ready, phase }: Target): string[] => [
  `desired ${desired}`,
  expected === null ? 'not Expected' : `Expected ${short(expected)}`,
  ready ? 'Ready' : 'not Ready',
  ...(phase === null ? [] : [`at ${phase}`]),
];

export function renderGraph({ targets, refusal }: GraphAnswer, style: Style): string[] {
  if (targets.length === 0) return ['No service yet: add a file under bindings in the fleet’s directory.'];
  const signs = signsOf(style);
  const refused = ({ code, reason, remedy }: RefusalAnswer): string =>
    `${style.bad(code)}  ${printable(reason)} ${printable(remedy)}`;
  const blocked = Map.groupBy(
    targets.flatMap(({ target, blockedBy }) => blockedBy.map((by) => ({ target, by }))),
    ({ by }) => by,
  );
  const lines = targets.flatMap((one) => {
    const blocks = blocked.get(one.target)?.map(({ target }) => target);
    const branches = [
      ...one.capabilities.map(
        ({ name, schema, compatible }) => `offers  ${name}: ${[schema, ...compatible].join(', ')}`,
      ),
      ...one.dependencies.map((need) => dependencyLine(need, style)),
      ...relations(one).map(([name, text]) => `${name.padEnd(7)} ${text}`),
      ...(one.blockedBy.length === 0 ? [] : [`${style.bad('blocked')} by ${one.blockedBy.join(', ')}`]),
      ...(blocks === undefined ? [] : [`${style.bad('blocks')}  ${blocks.join(', ')}`]),
      ...(one.refusal === null ? [] : [refused(one.refusal)]),
    ];
    return [
      `${style.bold(one.target)}  ${style.isBrief ? (one.ready ? 'ready' : 'not ready') : truthsOf(one).join(', ')}`,
      ...branches.map((line, index) => `  ${index === branches.length - 1 ? signs.last : signs.branch} ${line}`),
    ];
  });
  return refusal === null ? lines : [...lines, '', `idunn up would refuse: ${refused(refusal)}`];
}

/** Arrows point to providers. Red: not Ready. Dashed: optional. Dotted: ordering and conflicts. */
export function renderDot({ fleet, targets }: GraphAnswer): string[] {
  const quoted = JSON.stringify;
  const edge = (from: string, to: string, label: string, more = ''): string =>
    `  ${quoted(from)} -> ${quoted(to)} [label=${quoted(label)}${more}];`;
  const red = (isReady: boolean): string => (isReady ? '' : ', color=red');
  const lines = targets.flatMap((one) => [
    `  ${quoted(one.target)} [label=${quoted([one.target, ...truthsOf(one)].join('\n'))}, shape=box${red(one.ready)}];`,
    ...one.dependencies.map((need) => {
      const to = need.provider ?? addressText(need) ?? `no provider of ${need.capability}`;
      const style = need.kind === 'optional' ? ', style=dashed' : '';
      return edge(one.target, to, `${needText(need)}\n${need.kind}`, style + red(need.ready));
    }),
    ...one.after.map((other) => edge(one.target, other, 'after', ', style=dotted')),
    ...one.before.map((other) => edge(other, one.target, 'after', ', style=dotted')),
    ...one.conflicts.map((other) => edge(one.target, other, 'conflicts', ', style=dotted, dir=none')),
  ]);
  return [`digraph ${quoted(fleet)} {`, ...lines, '}'];
}
