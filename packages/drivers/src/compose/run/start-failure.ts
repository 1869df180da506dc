// Words the refusal of a start that a container has failed, with the end of that container's log.
import type { ProjectWebsite } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { noteKill } from '@idunn/kernel/helper';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { lastLines } from './engine-api.ts';
import type { ServiceOutline } from './outline.ts';
import type { ServiceFinding } from './starting.ts';
import { namingWebsites } from './starting-website.ts';

/** How much of a failed container's log is kept and quoted. A presence report carries at most 1,000 characters. */
const LINES = { kept: 40, quoted: 8, quotedCharacters: 700 } as const;

interface FailedService {
  readonly service: ServiceOutline;
  readonly finding: ServiceFinding | undefined;
  /** Its websites that the start cannot do without. */
  readonly required: readonly ProjectWebsite[];
}

export async function startFailure(
  context: ComposeContext,
  { redact }: RunnableProject,
  { service, finding, required }: FailedService,
  preface: string,
): Promise<Outcome<never>> {
  const { name, isWebsite } = service;
  const { container, text } = finding ?? {};
  const lines = container === undefined ? [] : await lastLines(context, container, LINES.kept, redact);
  const quoted =
    lines.length === 0
      ? ''
      : ` Its last lines:\n${lines.slice(-LINES.quoted).join('\n').slice(-LINES.quotedCharacters).toWellFormed()}`;
  // The finding of a running container already names the website that fails.
  const websites = container?.isRunning ? [] : required;
  const fault = namingWebsites(text ?? 'is not up', websites);
  const reason = `${preface}${preface ? 'the' : 'The'} container ${name} ${redact(fault)}.${quoted}`;
  // The reason names a lack of memory only for a container that is still down.
  if (container?.wasOutOfMemory && !container.isRunning) noteKill('explained');
  const detail = {
    service: name,
    isWebsite,
    lastLines: lines,
    exitCode: container?.isRunning === false ? container.exitCode : null,
    wasOutOfMemory: container?.wasOutOfMemory === true,
  };
  return refused(refusal('compose-container-failed', reason, { detail }));
}
