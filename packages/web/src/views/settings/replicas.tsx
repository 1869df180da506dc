import { Section } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { Facts } from '../service/bits.tsx';
import { ChangeDialog, type SettingsCardProps, type SettingsDialogProps, type SettingsEdit } from './change-dialog.tsx';

export const Replicas = ({ settings: { replicas }, button }: SettingsCardProps) => (
  <Section
    title="Replicas"
    hint="How many containers each service has. The replicas of a website share its visitors."
    action={replicas.length > 0 && button('Change', ReplicasDialog)}
  >
    {replicas.length === 0 && <p>You can scale after the first deployment.</p>}
    <Facts
      of={Object.fromEntries(
        replicas.map(({ service, saved }) => [service, saved === null ? 'As in the compose file' : String(saved)]),
      )}
    />
  </Section>
);

function ReplicasDialog(props: SettingsDialogProps) {
  const { replicas } = props.settings;
  function read(form: FormData): SettingsEdit {
    const changed = replicas.flatMap(({ service, saved }, at) => {
      const typed = textIn(form, `replicas ${at}`);
      const count = typed === '' ? null : Number(typed);
      return count === saved ? [] : [[service, count] as const];
    });
    return { replicas: Object.fromEntries(changed) };
  }
  return (
    <ChangeDialog {...props} title="Replicas" read={read}>
      {replicas.map(({ service, saved }, at) => (
        <TextField
          key={service}
          type="number"
          label={`Containers of ${service}`}
          name={`replicas ${at}`}
          min={1}
          placeholder="As in the file"
          defaultValue={saved ?? ''}
        />
      ))}
    </ChangeDialog>
  );
}
