import { useState } from 'react';
import { Section } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { DeployKey, Login, type SshKeys } from '../new-service/fields.tsx';
import { SharedCredential } from '../new-service/shared-credential.tsx';
import { sourceOf } from '../new-service/wishes.ts';
import { Facts } from '../service/bits.tsx';
import {
  ChangeDialog,
  Locked,
  type SettingsCardProps,
  type SettingsDialogProps,
  type SettingsEdit,
} from './change-dialog.tsx';

export const Repository = ({ settings: { repository, locked }, button }: SettingsCardProps) => (
  <Section
    title="Repository"
    hint="Where Idunn finds new commits and branches."
    action={!locked['repository'] && button(repository ? 'Change' : 'Connect', RepositoryDialog)}
  >
    {repository && <Facts of={{ Address: <code>{repository.origin}</code>, Branch: repository.branch }} />}
    {!repository && (
      <p>
        None is connected. The code arrives only by <code>idunn up</code> from a clone.
      </p>
    )}
    <Locked reason={locked['repository']} />
  </Section>
);

function read(form: FormData): SettingsEdit {
  const [branch, hostKey, token, user] = ['branch', 'hostKey', 'token', 'user'].map((name) => textIn(form, name));
  const access = {
    ...(hostKey && { hostKey }),
    ...(token && { login: { token, ...(user && { user }) } }),
    ...(form.has('sharedCredential') && { sharedCredential: true }),
  };
  return { repository: { ...sourceOf(textIn(form, 'origin'), false), ...(branch && { branch }), ...access } };
}

function RepositoryDialog(props: SettingsDialogProps) {
  const { origin, branch } = props.settings.repository ?? {};
  const [ssh, setSsh] = useState<SshKeys>({});
  const [isDenied, setDenied] = useState(false);
  return (
    <ChangeDialog
      {...props}
      title="Repository"
      read={read}
      onRefusal={({ code, detail }) => {
        setSsh({ ...ssh, ...(Object(detail) as SshKeys) });
        setDenied(code === 'source-access-denied');
      }}
    >
      <TextField
        required
        label="Address"
        name="origin"
        defaultValue={origin}
        hint="Such as https://github.com/acme/shop. It must have the history of the code that runs now."
        onChange={() => setSsh({})}
      />
      <TextField label="Branch" name="branch" defaultValue={branch} placeholder={branch ?? 'The default branch'} />
      {ssh.deployKey ? <DeployKey {...ssh} /> : <Login isImage={false} isOpen={isDenied} />}
      <SharedCredential isPreferred={origin === undefined} />
    </ChangeDialog>
  );
}
