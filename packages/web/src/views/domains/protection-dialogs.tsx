import { useState } from 'react';
import { Field, FormDialog } from '../../components/form.tsx';
import { Consequence, change, type DomainDialogProps, type ListedWebsite } from './dialogs.tsx';

/** Without `website`, a dialog is about the service's only website. */
export type ProtectionProps = DomainDialogProps & { readonly website?: ListedWebsite | undefined };

const flagOf = (website: ListedWebsite | undefined): string[] => (website ? ['--website', website.name] : []);
const titleOf = (title: string, website: ListedWebsite | undefined): string =>
  website ? `${title} for ${website.name}` : title;

export function SetPassword({ list, website, ...events }: ProtectionProps) {
  const [user, setUser] = useState((website ?? list).password?.user ?? 'guest');
  const command = ['password', 'set', list.target, ...flagOf(website), '--user', user];
  const send = (form: FormData) =>
    change(list.target, 'password', { website: website?.name, login: { user, password: form.get('password') } });
  return (
    <FormDialog title={titleOf('Set a password', website)} submitLabel="Save" command={command} send={send} {...events}>
      <Field label="User name">
        <input required autoCapitalize="none" value={user} onChange={(event) => setUser(event.target.value)} />
      </Field>
      <Field label="Password" hint="At least 8 characters. Idunn cannot show it again.">
        <input required name="password" type="password" minLength={8} autoComplete="new-password" />
      </Field>
      <Consequence list={list} />
    </FormDialog>
  );
}

export function RemovePassword({ list, website, ...events }: ProtectionProps) {
  const command = ['password', 'remove', list.target, ...flagOf(website)];
  const send = () => change(list.target, 'password', { website: website?.name, login: null });
  return (
    <FormDialog
      title={titleOf('Remove the password', website)}
      submitLabel="Remove"
      danger
      command={command}
      send={send}
      {...events}
    >
      <p>Everybody who can reach {website?.name ?? list.target} will get in.</p>
      <Consequence list={list} />
    </FormDialog>
  );
}

export function RequireLogin({ list, website, ...events }: ProtectionProps) {
  const { login, password } = website ?? list;
  const [text, setText] = useState(login?.open.join(', ') ?? '');
  const open = text.split(/[\s,]+/).filter(Boolean);
  const command = ['domain', 'login', list.target, ...open.flatMap((path) => ['--open', path]), ...flagOf(website)];
  const send = () => change(list.target, 'login', { website: website?.name, login: { open } });
  return (
    <FormDialog
      title={titleOf('Require a login', website)}
      submitLabel={login ? 'Save' : 'Require a login'}
      command={command}
      send={send}
      {...events}
    >
      <p>
        Only people who may see {list.target} in this dashboard get in. {password && 'The login replaces the password.'}
      </p>
      <Field label="Open paths" hint="Such as /hooks, for webhooks. Everybody can reach these, and the paths below.">
        <input autoCapitalize="none" value={text} onChange={(event) => setText(event.target.value)} />
      </Field>
      <Consequence list={list} />
    </FormDialog>
  );
}

export function RemoveLogin({ list, website, ...events }: ProtectionProps) {
  return (
    <FormDialog
      title={titleOf('Remove the login', website)}
      submitLabel="Remove"
      danger
      command={['domain', 'login', list.target, '--off', ...flagOf(website)]}
      send={() => change(list.target, 'login', { website: website?.name, login: null })}
      {...events}
    >
      <p>Everybody who can reach {website?.name ?? list.target} will get in.</p>
      <Consequence list={list} />
    </FormDialog>
  );
}

export function SetAllowed({ list, website, ...events }: ProtectionProps) {
  const [text, setText] = useState((website ?? list).allow?.addresses.join(', ') ?? '');
  const addresses = text.split(/[\s,]+/).filter(Boolean);
  const command = [
    'domain',
    'allow',
    list.target,
    ...(addresses.length > 0 ? addresses : ['--everyone']),
    ...flagOf(website),
  ];
  const send = () =>
    change(list.target, 'allow', { website: website?.name, allow: addresses.length > 0 ? addresses : null });
  return (
    <FormDialog
      title={titleOf('Allowed addresses', website)}
      submitLabel="Save"
      command={command}
      send={send}
      {...events}
    >
      <Field label="IP addresses" hint="Such as 203.0.113.7, 10.0.0.0/8. Leave it empty to admit everybody.">
        <input autoCapitalize="none" value={text} onChange={(event) => setText(event.target.value)} />
      </Field>
      <Consequence list={list} />
    </FormDialog>
  );
}
