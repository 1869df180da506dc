import { type ChangeEvent, useRef } from 'react';
import { startTask } from '../../actions/task.tsx';
import { backupTask } from './restore-dialog.tsx';
import { upload } from './transfer.ts';

export function UploadButton({ target, disabled }: Readonly<{ target: string; disabled: boolean }>) {
  const chooser = useRef<HTMLInputElement>(null);
  function send({ currentTarget: input }: ChangeEvent<HTMLInputElement>): void {
    const file = input.files?.[0];
    // Clear the input, or choosing the same file again would fire no change event.
    input.value = '';
    if (file !== undefined) startTask(backupTask(target), (report) => upload(target, file, report));
  }
  return (
    <>
      <input ref={chooser} type="file" hidden onChange={send} />
      <button type="button" disabled={disabled} onClick={() => chooser.current?.click()}>
        Upload a backup
      </button>
    </>
  );
}
