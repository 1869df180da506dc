import type { SharedVariables } from '@idunn/client';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';
import { settingText } from './render.ts';

type Variable = SharedVariables['variables'][number];

const NOTES = {
  deployed: '',
  pending: ' (not deployed yet)',
  differs: ' (has another value)',
  elsewhere: ' (on another machine)',
};

const serviceText = ({ name }: Variable, { target, variable }: Variable['services'][number]): string =>
  variable === name ? target : `${target} as ${variable}`;

const unreadableLines = ({ unreadable }: SharedVariables): string[] =>
  unreadable.length === 0
    ? []
    : [`Left out, because of a fault in the binding: ${unreadable.join(', ')}. idunn status shows it.`];

export function renderSharedVariables(list: SharedVariables, style: Style): string[] {
  if (list.variables.length === 0) return ['No shared variables. idunn env set --shared NAME=VALUE sets one.'];
  const rows = list.variables.map((one) => [
    one.name,
    one.value === null ? '(secret)' : settingText({ kind: 'text', value: one.value }),
    one.services.map((service) => serviceText(one, service) + NOTES[service.state]).join(', ') || '-',
  ]);
  const differs = list.variables.some(({ services }) => services.some(({ state }) => state === 'differs'));
  return [
    ...table([['NAME', 'VALUE', 'USED BY'].map((title) => style.dim(title)), ...rows]),
    ...(differs ? ['idunn env set SERVICE NAME --from-shared gives a service the shared value again.'] : []),
    ...unreadableLines(list),
  ];
}

function changeLines(one: Variable): string[] {
  const { name, value, change, services } = one;
  if (change === 'removed') return [`Shared ${name}: removed`];
  const users =
    services.length === 0
      ? `No service uses it. idunn env set SERVICE ${name} --from-shared gives it to one.`
      : `Used by ${services.map((service) => serviceText(one, service)).join(', ')}.`;
  const problems = services.flatMap(({ target, state, refusal }) => {
    if (refusal !== undefined) return printable(`Not saved for ${target}: ${refusal.reason} ${refusal.remedy}`);
    return state === 'elsewhere' ? `${target} runs on another machine, and keeps its value. Run this there too.` : [];
  });
  return [`Shared ${name}: ${change}${value === null ? ', stored as a secret' : ''}. ${users}`, ...problems];
}

export function renderSharedChanges(changes: SharedVariables, deploys: boolean): string[] {
  const services = changes.variables.flatMap((one) => one.services);
  const pending = new Set(services.flatMap(({ target, state }) => (state === 'pending' ? target : [])));
  return [
    ...changes.variables.flatMap(changeLines),
    ...unreadableLines(changes),
    ...(deploys || pending.size === 0
      ? []
      : [`Saved, and not deployed. idunn restart ${[...pending].join(' ')} applies it.`]),
  ];
}

/** After a deployment has failed: which services wait, and how to go on or back. */
export function renderStopped(target: string, waiting: readonly string[], variables: readonly Variable[]): string[] {
  const secrets = variables.flatMap(({ name, value }) => (value === null ? name : []));
  return [
    `The change is saved, but not deployed to ${target}.`,
    ...(waiting.length === 0 ? [] : [`Idunn did not go on to ${waiting.join(', ')}.`]),
    'The next up or restart of a service tries it. Correct the value, or run this command again.',
    ...(secrets.length === 0 ? [] : [`To go back: idunn env set --shared ${secrets.join(' ')} --previous`]),
  ];
}
