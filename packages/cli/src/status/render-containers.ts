import type { TargetStatus } from '@idunn/client';
import {
  containerImage,
  containerPorts,
  containerState,
  imageNotes,
  largeFolderText,
  linkedDataNotes,
  unprotectedText,
} from '@idunn/client/words';
import { ago, plural } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

/** A line for each container of a Compose project. */
export function containerLines({ project }: TargetStatus, nowMs: number, style: Style): string[] {
  const rows = (project?.containers ?? []).map((one) => [
    printable(one.name),
    one.trouble === null ? containerState(one) : style.bad(containerState(one)),
    style.dim(one.since === null ? '' : ago(one.since, nowMs)),
    one.restarts === 0 ? '' : style.note(plural(one.restarts, 'restart')),
    style.dim(printable(containerImage(one))),
    containerPorts(one),
  ]);
  const filled = rows.map((row) => row.filter((_, at) => at !== 3 || rows.some((other) => other[at] !== '')));
  return filled.length === 0 ? [] : table(filled).map((row) => row.trimEnd());
}

export function projectNoteLines(status: TargetStatus, style: Style): string[] {
  const { target, project } = status;
  return [
    ...(project?.unprotected.length ? [unprotectedText(project.unprotected)] : []),
    ...(project?.largeFolders ?? []).map(largeFolderText),
    ...linkedDataNotes(status),
    ...imageNotes(target, project),
  ].map((text) => style.note(printable(text)));
}

/** Says why containers are in trouble, or where to look. The target's symptom already names those containers. */
export function containerTroubleLines({ target, project }: TargetStatus): string[] {
  if (project?.unknownBecause !== undefined) return [printable(project.unknownBecause)];
  return (project?.containers ?? []).flatMap(({ name, service, trouble, healthOutput }) => [
    ...(healthOutput ? [printable(`health check of ${name}: ${healthOutput.replaceAll(/\s+/g, ' ')}`)] : []),
    ...(trouble === null ? [] : [printable(`the log of ${name}: idunn logs ${target} ${service}`)]),
  ]);
}
