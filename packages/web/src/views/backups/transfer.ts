// Downloads and uploads a backup. The page never holds more than one piece of the file.
import type { BackupAnswer, BackupDownload, BackupUpload } from '@idunn/client';
import { bytes } from '@idunn/client/words';
import type { ReportProgress, TaskState } from '../../actions/task.tsx';
import { post, postBytes } from '../../api.ts';
import { after } from '../../clock.ts';
import { newOperationId, UNCERTAIN } from '../../components/form.tsx';
import { idOf } from './restore.ts';

const PIECE_BYTES = { most: 1024 * 1024, least: 64 * 1024 };
const RETRY = { times: 30, afterMs: 2_000 };

export async function download(backup: BackupAnswer, report: ReportProgress): Promise<TaskState> {
  report('Preparing the download…');
  const path = `/v1/targets/${backup.target}/backups/download`;
  const prepared = await post<BackupDownload>(path, { file: idOf(backup) });
  if (!prepared.ok) return { ...prepared, tone: 'bad', text: 'The backup cannot be downloaded.' };
  const { ticket, name } = prepared.value;
  Object.assign(document.createElement('a'), { href: `${path}?ticket=${ticket}`, download: name }).click();
  const others = (backup.parts ?? []).map(({ target }) => ` Download the data of ${target} on its own page.`);
  return { tone: 'good', text: `Your browser is saving ${name}. The file is not encrypted.${others.join('')}` };
}

export async function upload(target: string, file: File, report: ReportProgress): Promise<TaskState> {
  const { name, size } = file;
  if (size === 0) return { tone: 'bad', text: `${name} is empty. Choose another file.` };
  const path = `/v1/targets/${target}/backups/upload?upload=${newOperationId()}&size=${size}`;
  let [offset, pieceBytes, failures] = [0, PIECE_BYTES.most, 0];
  for (;;) {
    const end = offset + pieceBytes;
    report(end < size ? `Uploading ${name}: ${bytes(offset)} of ${bytes(size)}…` : `Checking ${name}…`);
    const sent = await postBytes<BackupUpload>(`${path}&offset=${offset}`, file.slice(offset, end));
    if (sent.ok) {
      if (sent.value.file !== null)
        return { tone: 'good', text: `${name} is uploaded and intact. You can restore it now.` };
      [offset, failures] = [sent.value.receivedBytes, 0];
      continue;
    }
    failures += 1;
    if (!UNCERTAIN.has(sent.refusal.code) || failures > RETRY.times)
      return { ...sent, tone: 'bad', text: `The upload of ${name} did not finish.` };
    // Retry with a smaller piece, because a slow connection or a proxy's limit may have stopped this one.
    pieceBytes = Math.max(pieceBytes / 2, PIECE_BYTES.least);
    await new Promise<void>((resolve) => after(RETRY.afterMs, resolve));
  }
}
