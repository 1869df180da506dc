import type { DomainList } from '@idunn/client';
import { SETUP_USER } from '@idunn/client/words';
import { useState } from 'react';
import { useAnswer } from '../../api.ts';
import { useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { change } from '../domains/dialogs.tsx';

/** Says that an app of a catalogue still has its setup password, and offers to remove that. */
export function SetupNotice({ target, version }: Readonly<{ target: string; version: string }>) {
  const list = useAnswer<DomainList>(`/v1/targets/${target}/domains`, version);
  const { isPending, refusal, submit } = useSubmit();
  const [isOpened, setOpened] = useState(false);
  const websites = list?.ok ? (list.value.websites ?? [list.value]) : [];
  const isClosed = websites.some(({ password }) => password?.user === SETUP_USER && password.state !== 'leaving');
  if (isOpened || !isClosed) return null;

  async function open(): Promise<void> {
    setOpened((await submit(() => change(target, 'password', { login: null }))).ok);
  }
  return (
    <div className="notice info" role="status">
      <div className="row spread">
        <p>
          <strong>The app asks for a setup password,</strong> so that no stranger becomes its admin. You find it under
          the generated login. Create the admin account first, and then open the app.
        </p>
        <button type="button" disabled={isPending} onClick={() => void open()}>
          Open it to everybody
        </button>
      </div>
      {refusal && <Refusal refusal={refusal} />}
    </div>
  );
}
