import type { TargetStatus } from '@idunn/client';
import { questionsOf } from '@idunn/client/words';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { post } from '../../api.ts';
import { FormDialog, Section } from '../../components/form.tsx';
import { type OpenQuestions, Questions } from '../../components/questions.tsx';

export function DeleteApp({ status }: { readonly status: TargetStatus }) {
  const [isOpen, setOpen] = useState(false);
  const action = (
    <button type="button" className="danger" onClick={() => setOpen(true)}>
      Delete
    </button>
  );
  return (
    <>
      <Section title="Delete this app" hint="Stops it for good. Its backups and its repository stay." action={action} />
      {isOpen && <DeleteDialog status={status} onClose={() => setOpen(false)} />}
    </>
  );
}

function DeleteDialog({ status, onClose }: { readonly status: TargetStatus; readonly onClose: () => void }) {
  const [, navigate] = useLocation();
  const [deleteState, setDeleteState] = useState(false);
  const [questions, setQuestions] = useState<OpenQuestions>([]);
  const { target, parts = [] } = status;
  const accept = questions.map(({ consent }) => consent);
  const flags = [
    ...(parts.length > 0 ? ['--with-parts'] : []),
    ...(deleteState ? ['--delete-state', '--no-backup'] : []),
    ...accept.flatMap((consent) => ['--accept', consent]),
  ];
  async function send() {
    const answer = await post(`/v1/targets/${target}/delete`, { deleteState, ...(accept.length > 0 && { accept }) });
    if (!answer.ok) setQuestions([...questions, ...questionsOf(answer.refusal)]);
    return answer;
  }
  return (
    <FormDialog
      title={`Delete ${target}?`}
      submitLabel={accept.length > 0 ? 'Delete anyway' : 'Delete'}
      confirmName={target}
      command={['remove', target, ...flags]}
      send={send}
      showsQuestions
      onDone={() => navigate('/')}
      onClose={onClose}
    >
      <p>Idunn stops {target}, and deletes its settings, builds, logs and previews. This cannot be undone.</p>
      {parts.length > 0 && <p>These go with it: {parts.map((part) => part.target).join(', ')}.</p>}
      <label>
        <input type="checkbox" checked={deleteState} onChange={() => setDeleteState(!deleteState)} /> Also delete its
        databases, volumes and files
      </label>
      <p className={deleteState ? 'notice warn' : 'muted'}>
        {deleteState
          ? 'Its secrets and all that was written since the last backup are lost. Idunn takes no final backup.'
          : 'The data and its secrets stay. This page cannot delete them later, or give a new app the same name.'}
      </p>
      <Questions questions={questions} isOnce />
    </FormDialog>
  );
}
