import { Section } from '../../components/form.tsx';
import { Facts } from '../service/bits.tsx';
import { OnOff, type SettingsCardProps, type SettingsDialogProps, SwitchDialog } from './change-dialog.tsx';

export const CanaryRollouts = ({ settings: { canary }, button }: SettingsCardProps) => (
  <Section
    title="Canary rollouts"
    hint="Tries each new version on a part of the visitors first."
    action={canary !== 'policy' && button(canary === 'on' ? 'Turn off' : 'Turn on', CanaryDialog)}
  >
    <Facts of={{ Status: canary === 'policy' ? 'As the app’s policy says' : <OnOff isOn={canary === 'on'} /> }} />
  </Section>
);

function CanaryDialog(props: SettingsDialogProps) {
  const isOn = props.settings.canary === 'on';
  const title = `Turn ${isOn ? 'off' : 'on'} canary rollouts`;
  return <SwitchDialog {...props} title={title} edit={{ canary: isOn ? null : {} }} />;
}
