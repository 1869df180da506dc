// The requests of `idunn backup --files` and `idunn restore --path`.
import type { Answer, BackupContents, CopiedFromBackup, CopyProgress, Problem } from '@idunn/client';
import { bytes, plural } from '@idunn/client/words';
import { type ReportProgress, runCommand, type TaskState } from '../../actions/task.tsx';
import { request } from '../../api.ts';
import { readJsonLines } from '../../json-lines.ts';

export interface BackupPath {
  readonly target: string;
  /** The backup's id. */
  readonly file: string;
  readonly path: string;
}

export type PathMode = CopiedFromBackup['mode'] | 'replace';

/** Sends a call about a service's backups that copies data, and reports its progress. */
export async function postCopy<Result extends { readonly schema: string }>(
  [target, call]: readonly [target: string, call: 'take' | 'contents' | 'copy'],
  body: object,
  report: ReportProgress,
  signal: AbortSignal | null = null,
): Promise<Answer<Result>> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body), signal };
  const response = await request(`/v1/targets/${target}/backups/${call}`, init);
  if (!response.ok) return response;
  const lost = { code: 'daemon-unreachable', reason: 'The connection broke off.', remedy: 'Try again.' };
  let result: Answer<Result> = { ok: false, refusal: lost };
  await readJsonLines(response.value, (events) => {
    for (const event of events as (CopyProgress | Problem | Result)[]) {
      if ('text' in event) report(event.text);
      else result = 'refusal' in event ? { ok: false, refusal: event.refusal } : { ok: true, value: event };
    }
  });
  return result;
}

export const browse = (target: string, query: object, report: ReportProgress, signal: AbortSignal) =>
  postCopy<BackupContents>([target, 'contents'], query, report, signal);

export async function restorePath(chosen: BackupPath, mode: PathMode, report: ReportProgress): Promise<TaskState> {
  const { target, file, path } = chosen;
  report(`Restoring ${path}…`);
  if (mode === 'replace') return replace(chosen);
  const onProgress: ReportProgress = (text) => report(`Restoring ${path}: ${text}`);
  const copied = await postCopy<CopiedFromBackup>([target, 'copy'], { file, path, mode }, onProgress);
  if (!copied.ok) return { ...copied, tone: 'bad', text: `${path} was not restored.` };
  const { files, location, warnings } = copied.value;
  const added = `Brought back ${plural(files, 'file')} (${bytes(copied.value.bytes)}) to ${path}.`;
  const inPlace = files === 0 ? `No file of the backup is missing in ${path}.` : added;
  const beside = `A copy of ${path} is on the server in ${location}. Delete it when you are done.`;
  const text = [mode === 'beside' ? beside : inPlace, ...warnings].join(' ');
  return { tone: warnings.length > 0 ? 'warn' : 'good', text };
}

/** The daemon finishes the command even if the page is closed. */
async function replace(chosen: BackupPath): Promise<TaskState> {
  const restored = await runCommand({ kind: 'restore', ...chosen });
  if (!restored.ok) {
    const text = restored.isOpen ? 'The timeline will show how the restore ends.' : `${chosen.path} was not restored.`;
    return { ...restored, tone: 'bad', text };
  }
  const { phases, result } = restored.value;
  const [kept, warnings] = [phases.at(-1)?.note, result?.warnings ?? []];
  const text = [`${chosen.path} is restored${kept ? `; ${kept}` : ''}.`, ...warnings].join(' ');
  return { tone: warnings.length > 0 ? 'warn' : 'good', text };
}
