// The settings of a web app's requests: Idunn's own health check, and compression for visitors.
import { Section } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { Facts } from '../service/bits.tsx';
import {
  ChangeDialog,
  NotLive,
  OnOff,
  type SettingsCardProps,
  type SettingsDialogProps,
  type SettingsEdit,
  SwitchDialog,
} from './change-dialog.tsx';

export function HealthCheck({ settings: { healthPath, live }, button }: SettingsCardProps) {
  const path = healthPath ?? live?.healthPath;
  return (
    <Section title="Health check" hint="A new version must pass it to go live." action={button('Change', HealthDialog)}>
      <Facts
        of={{
          Path: path ? <code>{path}</code> : 'The app’s own check',
          Status: live && path !== live.healthPath && <NotLive />,
        }}
      />
    </Section>
  );
}

function readPath(form: FormData): SettingsEdit {
  const typed = textIn(form, 'path');
  return { healthPath: typed === '' ? null : typed.replace(/^(?:https?:\/\/[^/]*)?\/?/, '/') };
}

function HealthDialog(props: SettingsDialogProps) {
  const { healthPath, grants } = props.settings;
  const hint = `Such as /health. If empty, ${grants ? 'Idunn checks the path /' : 'the app’s own check applies'}.`;
  return (
    <ChangeDialog {...props} title="Health check" read={readPath}>
      <TextField label="Path" name="path" defaultValue={healthPath ?? ''} hint={hint} />
    </ChangeDialog>
  );
}

export const Compression = ({ settings: { compress, isAgentTooOld }, button }: SettingsCardProps) => (
  <Section
    title="Compression"
    hint="Makes pages and scripts load faster."
    action={button(compress ? 'Turn off' : 'Turn on', CompressionDialog)}
  >
    <Facts of={{ Status: compress && isAgentTooOld ? <NotLive /> : <OnOff isOn={compress} /> }} />
    {compress && isAgentTooOld && (
      <p className="muted">Idunn on this app’s server is too old to compress. Upgrade it, and compression starts.</p>
    )}
  </Section>
);

function CompressionDialog(props: SettingsDialogProps) {
  const compress = !props.settings.compress;
  return <SwitchDialog {...props} title={`Turn ${compress ? 'on' : 'off'} compression`} edit={{ compress }} />;
}
