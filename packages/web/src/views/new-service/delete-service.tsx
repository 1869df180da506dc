import { useState } from 'react';
import { useLocation } from 'wouter';
import { post } from '../../api.ts';
import { FormDialog } from '../../components/form.tsx';

/** A button that deletes a service. The daemon allows that only if the page added the service and it was never live. */
export function DeleteService({ target }: { readonly target: string }) {
  const [, navigate] = useLocation();
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Delete service
      </button>
      {isOpen && (
        <FormDialog
          title={`Delete ${target}?`}
          submitLabel="Delete"
          confirmName={target}
          send={() => post('/v1/services/delete', { target })}
          onDone={() => navigate('/')}
          onClose={() => setOpen(false)}
        >
          <p>Idunn deletes its settings, secrets, builds and logs. Its repository stays as it is.</p>
          <p>This works only for a service that was added in the page, and whose settings have not changed since.</p>
          <p>A database server that was added for it keeps running, and files that it wrote stay on the server.</p>
        </FormDialog>
      )}
    </>
  );
}
