import type { Answer, TemplateUpdate } from '@idunn/client';
import { useRef, useState } from 'react';
import { post } from '../../api.ts';
import { FormDialog } from '../../components/form.tsx';
import { Digest } from '../../components/index.ts';
import { useDeploy } from '../compose-file/deploy.ts';
import { FileField } from '../compose-file/file-field.tsx';

interface Props {
  readonly target: string;
  readonly update: TemplateUpdate;
  readonly isEdited: boolean;
  readonly onClose: () => void;
}

const CONFLICT_MARKER = /^(?:<{7}|>{7})/m;

/** Shows a template's change, and deploys it. If it conflicts with the user's edits, the user resolves that first. */
export function UpdateDialog({ target, update: offered, isEdited, onClose }: Props) {
  // Keep the offer that the user is reading. The daemon refuses it if the template has changed again.
  const [{ offer, commit, difference, merged, conflicts }] = useState(offered);
  const [text, setText] = useState(merged);
  const storedRef = useRef<string | null>(null);
  const deploy = useDeploy();
  const hasConflicts = conflicts.length > 0;

  async function send(): Promise<Answer<unknown>> {
    if (storedRef.current === null) {
      const request = { offer, ...(hasConflicts && { text }) };
      const stored = await post<{ ref: string }>(`/v1/targets/${target}/template`, request);
      if (!stored.ok) return stored;
      storedRef.current = stored.value.ref;
    }
    return deploy(target, storedRef.current);
  }

  return (
    <FormDialog
      title={`Update ${target} from its template`}
      submitLabel="Update and deploy"
      disabled={hasConflicts && CONFLICT_MARKER.test(text)}
      send={send}
      onClose={onClose}
    >
      <p>
        The template has these changes, up to <Digest value={commit} />.{' '}
        {isEdited && !hasConflicts && 'Your edits stay.'}
      </p>
      <Difference text={difference} />
      {conflicts.map(({ line, yours, theirs }) => (
        <div key={line} className="notice warn">
          <strong>Conflict at line {line}</strong>
          <span>Your file has:</span>
          <pre>{yours || '(nothing)'}</pre>
          <span>The template has:</span>
          <pre>{theirs || '(nothing)'}</pre>
        </div>
      ))}
      {hasConflicts && (
        <FileField
          label="The merged file"
          hint="Keep the right lines of each conflict, and delete its markers: <<<<<<<, ======= and >>>>>>>."
          rows={14}
          value={text}
          readOnly={storedRef.current !== null}
          onChange={(event) => setText(event.target.value)}
        />
      )}
      <p className="muted">Idunn tries it on a copy of the data first. If that fails, the live version stays.</p>
    </FormDialog>
  );
}

const TONES: Readonly<Record<string, string>> = { '+': 'good', '-': 'bad', '@': 'muted' };

/** A unified diff, from its first hunk on. */
const Difference = ({ text }: Readonly<{ text: string }>) => (
  <pre className="template-difference">
    {text
      .slice(Math.max(0, text.search(/^@@/m)))
      .trimEnd()
      .split('\n')
      .map((line, at) => (
        <span key={at} className={TONES[line.charAt(0)]}>
          {`${line}\n`}
        </span>
      ))}
  </pre>
);
