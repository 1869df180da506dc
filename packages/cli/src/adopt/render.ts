import { join } from 'node:path';
import type { Adoption, Prepared, Step } from '@idunn/install/adopt';
import { bytes, duration, short } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';

const numbered = (lines: readonly string[]): string[] => lines.map((line, index) => `  ${index + 1}. ${line}`);

export const renderNotes = (notes: readonly string[], style: Style): string[] =>
  notes.map((note) => `${style.note(signsOf(style).doubt)} ${note}`);

/** What an adoption will do, and what it costs. */
export function renderPreview({ adoption, rehearsal, notes }: Prepared, command: string, style: Style): string[] {
  const { unit, target, commit, listen, state, stores, expectedDowntimeMs } = adoption;
  const { dataMs, ownMs, startMs } = rehearsal;
  const start = startMs === null ? 'its start was not rehearsed' : `${duration(startMs)} for the start`;
  return [
    style.bold(`Adopting ${unit.name} as ${target} will:`),
    ...numbered([
      `stop ${unit.name}, and keep everything from starting it`,
      ...stores.map(
        ({ original, path }) => `copy ${original} to ${join(state?.root ?? '', path)}, and verify the copy`,
      ),
      `start commit ${short(commit)}, which is built${startMs === null ? '' : ' and was healthy on a copy'}`,
      `serve it on port ${listen.port}`,
    ]),
    `${style.bold(`Downtime: about ${duration(expectedDowntimeMs)}`)}, plus the time that the unit takes to exit.`,
    `  Measured: ${duration(dataMs)} for ${bytes(rehearsal.bytes)} of data, ${duration(ownMs)} for Idunn, ${start}.`,
    `The originals stay as they are. If a step fails, the unit comes back. ${command} --back undoes it later.`,
    ...renderNotes(notes, style),
  ];
}

export const renderWayBack = ({ unit, target, state, stores }: Adoption, style: Style): string[] => [
  style.bold(`Going back to ${unit.name} will:`),
  ...numbered([
    `take ${target} down`,
    ...stores.map(
      ({ original, path }) => `copy ${join(state?.root ?? '', path)} to ${original}, and keep what is there`,
    ),
    `start ${unit.name}, with the program and the settings that it had`,
  ]),
];

export const renderFinish = ({ unit }: Adoption, style: Style): string[] => [
  style.bold(`Finishing disables ${unit.name} and ends the way back. It deletes nothing.`),
];

export function describeStep(step: Step, { unit, target }: Adoption): string {
  return {
    stop: `stopping ${unit.name}`,
    copy: 'copying and verifying its data',
    start: `starting ${target}`,
    release: 'freeing the port',
    return: `taking ${target} down, and bringing its data back`,
    resume: `starting ${unit.name}`,
    finish: `disabling ${unit.name}`,
  }[step];
}
