import { Link } from 'wouter';
import { Section } from '../../components/form.tsx';
import { Facts, serviceLink } from '../service/bits.tsx';
import { Locked, OnOff, type SettingsCardProps, type SettingsDialogProps, SwitchDialog } from './change-dialog.tsx';
import { DATA_CHOICES, dataChoiceOf, PreviewsDialog } from './previews-dialog.tsx';

const TurnOff = (props: SettingsDialogProps) => (
  <SwitchDialog {...props} title="Turn off previews" edit={{ previews: null }} />
);

export function PreviewSettings({ settings: { target, previews, locked }, button }: SettingsCardProps) {
  const actions = (
    <>
      {previews && button('Turn off', TurnOff)}
      {button(previews ? 'Change' : 'Turn on', PreviewsDialog)}
    </>
  );
  return (
    <Section
      title="Previews"
      hint="Runs a branch at its own address, behind a password, on its own data."
      action={!locked['previews'] && actions}
    >
      <Facts
        of={{
          Status: <OnOff isOn={previews !== null} />,
          Domain: previews && `*.${previews.domain}`,
          Branches: previews && `${previews.branches.join(', ') || 'Those that you ask for'} (at most ${previews.max})`,
          Data: previews && DATA_CHOICES[dataChoiceOf(previews)],
        }}
      />
      <Locked reason={locked['previews']} />
      {previews && (
        <p>
          <Link href={serviceLink(target, { tab: 'previews' })}>Show the previews</Link>. Each orders its own
          certificate, unless they share{' '}
          <Link href={serviceLink(target, { tab: 'domains', wildcard: previews.domain })}>a wildcard certificate</Link>.
        </p>
      )}
    </Section>
  );
}
