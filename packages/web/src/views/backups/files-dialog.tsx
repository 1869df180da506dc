import './files-dialog.css';
import type { Answer, BackupAnswer, BackupContents, BackupEntry } from '@idunn/client';
import { bytes } from '@idunn/client/words';
import { useEffect, useState } from 'react';
import { after } from '../../clock.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { dateTimeText, Refusal } from '../../components/index.ts';
import { PathDialog } from './path-dialog.tsx';
import { browse } from './paths.ts';
import { idOf } from './restore.ts';

const SHOWN_ENTRIES = 200;
/** A search waits this long for the next key. */
const TYPING_MS = 250;

interface FilesDialogProps {
  readonly target: string;
  readonly backup: BackupAnswer;
  readonly onClose: () => void;
}

/** The listing of one path, and until then the progress of reading the backup. */
function useContents(target: string, file: string, path: string | undefined, search: string) {
  const key = JSON.stringify([path, search]);
  const [last, setLast] = useState<{ key: string; answer: Answer<BackupContents> } | null>(null);
  const [progress, setProgress] = useState('');
  useEffect(() => {
    const asking = new AbortController();
    const query = { file, path, search, limit: SHOWN_ENTRIES };
    const load = async (): Promise<void> => {
      const answer = await browse(target, query, setProgress, asking.signal);
      if (asking.signal.aborted) return;
      setLast({ key, answer });
      setProgress('');
    };
    const cancel = after(search === '' ? 0 : TYPING_MS, () => void load());
    return () => {
      cancel();
      asking.abort();
    };
  }, [target, file, path, search, key]);
  return { answer: last?.key === key ? last.answer : null, progress };
}

const isFolder = ({ type }: BackupEntry): boolean => type === 'folder' || type === 'volume';

/** Browses a backup. The chosen volume, folder or file then gets a dialog of its own. */
export function FilesDialog({ target, backup, onClose }: FilesDialogProps) {
  const [trail, setTrail] = useState<readonly string[]>([]);
  const [search, setSearch] = useState('');
  const [isChosen, setChosen] = useState(false);
  const path = trail.at(-1);
  const { answer, progress } = useContents(target, idOf(backup), path, search);
  const contents = answer?.ok ? answer.value : null;
  const go = (to: readonly string[]): void => {
    setTrail(to);
    setSearch('');
    setChosen(false);
  };

  const entry = contents?.entry;
  if (contents && entry && (isChosen || !isFolder(entry))) {
    const onBack = () => (isChosen ? setChosen(false) : go(trail.slice(0, -1)));
    return <PathDialog contents={contents} entry={entry} onBack={onBack} onClose={onClose} />;
  }
  return (
    <FormDialog
      title={`Files in the backup of ${dateTimeText(backup.takenAt)}`}
      submitLabel={entry?.type === 'volume' ? 'Restore this volume…' : 'Restore this folder…'}
      disabled={!entry}
      hasNextStep
      send={async () => ({ ok: true, value: setChosen(true) })}
      onBack={path === undefined ? undefined : () => go(trail.slice(0, -1))}
      onClose={onClose}
    >
      <p className="backup-path">
        {path === undefined ? 'Open a volume or a folder, or choose a file.' : <code>{path}</code>}
      </p>
      <Field label="Search by name in this folder">
        <input
          type="search"
          value={search}
          onChange={(event) => setSearch(event.target.value)}
          onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
        />
      </Field>
      <div className="backup-files">
        {answer === null && <p role="status">Reading the backup… {progress}</p>}
        {answer?.ok === false && <Refusal refusal={answer.refusal} />}
        {contents && <Entries contents={contents} onOpen={(opened) => go([...trail, opened])} />}
      </div>
    </FormDialog>
  );
}

function Entries({ contents, onOpen }: { readonly contents: BackupContents; readonly onOpen: (path: string) => void }) {
  const { entry: parent, entries, total } = contents;
  const nameOf = (entry: BackupEntry): string =>
    entry.path.slice(parent === null ? 0 : parent.path.length + 1) + (isFolder(entry) ? '/' : '');
  return (
    <>
      <ul>
        {entries.map((entry) => (
          <li key={entry.path}>
            <button type="button" className="quiet" onClick={() => onOpen(entry.path)}>
              {nameOf(entry)}
            </button>
            {entry.isMissing && <span className="tag warn">Missing now</span>}
            <span className="muted">{bytes(entry.bytes)}</span>
          </li>
        ))}
      </ul>
      {total === 0 && <p className="muted">No files.</p>}
      {total > entries.length && (
        <p className="muted">{total - entries.length} more are not shown. Search to find one.</p>
      )}
    </>
  );
}
