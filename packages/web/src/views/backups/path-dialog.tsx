import type { BackupContents, BackupEntry } from '@idunn/client';
import { bytes, plural } from '@idunn/client/words';
import { useState } from 'react';
import { startTask } from '../../actions/task.tsx';
import { FormDialog } from '../../components/form.tsx';
import { dateTimeText } from '../../components/index.ts';
import { type PathMode, restorePath } from './paths.ts';
import { idOf } from './restore.ts';
import { backupTask } from './restore-dialog.tsx';

interface PathDialogProps {
  readonly contents: BackupContents;
  readonly entry: BackupEntry;
  readonly onBack: () => void;
  readonly onClose: () => void;
}

/** The ways to get an entry back, each with its label. The first is the default. */
function choicesFor({ target, inPlace }: BackupContents, { type, isMissing }: BackupEntry) {
  const beside = ['beside', 'Copy it to a new folder on the server. The live data is not touched.'] as const;
  if (inPlace?.kind === 'add') return [['missing', `Put it back. ${target} keeps running.`], beside] as const;
  if (inPlace?.kind !== 'replace') return [beside];
  const replace = ['replace', `Put it back as it was then. ${target} stops briefly.`] as const;
  if (isMissing || (type !== 'folder' && type !== 'volume')) return [replace, beside];
  const missing = ['missing', `Bring back only the deleted files. ${target} keeps running.`] as const;
  return inPlace.hasDatabase ? [replace, missing, beside] : [missing, replace, beside];
}

/** Restores one volume, folder or file. Replacing it needs the confirmation of a whole restore. */
export function PathDialog({ contents, entry, onBack, onClose }: PathDialogProps) {
  const { target, file, takenAt, inPlace } = contents;
  const { path } = entry;
  const choices = choicesFor(contents, entry);
  const [mode, setMode] = useState<PathMode>(choices[0]?.[0] ?? 'beside');
  const isReplacing = mode === 'replace';
  const start = (): void =>
    startTask(backupTask(target), (report) => restorePath({ target, file: idOf(contents), path }, mode, report), {
      isDurable: isReplacing,
    });
  return (
    <FormDialog
      title={`Restore a part of ${target}`}
      submitLabel="Restore"
      confirmName={isReplacing ? target : undefined}
      command={['restore', target, '--from', file, '--path', path, ...(isReplacing ? [] : [`--${mode}`])]}
      send={async () => ({ ok: true, value: null })}
      onDone={start}
      onBack={onBack}
      onClose={onClose}
    >
      <p className="backup-path">
        <code>{path}</code> as of {dateTimeText(takenAt)}: {plural(entry.files, 'file')}, {bytes(entry.bytes)}.
      </p>
      {inPlace?.kind === 'refused' && (
        <p className="notice warn">It cannot go back to its place. {inPlace.refusal.reason}</p>
      )}
      {choices.map(([value, label]) => (
        <label key={value}>
          <input type="radio" name="mode" checked={mode === value} onChange={() => setMode(value)} /> {label}
        </label>
      ))}
      {isReplacing && !entry.isMissing && (
        <p className="notice bad backup-path">
          <span>
            {path} loses everything that was stored there since {dateTimeText(takenAt)}. Idunn keeps what it holds now
            in a folder on the server. The other data stays as it is.
          </span>
        </p>
      )}
    </FormDialog>
  );
}
