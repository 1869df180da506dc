import { Field, Section } from '../../components/form.tsx';
import { textIn } from '../../components/typed.ts';
import { ChangeDialog, Locked, type SettingsCardProps, type SettingsDialogProps } from './change-dialog.tsx';

export const WatchPaths = ({ settings: { watchPaths = [], locked }, button }: SettingsCardProps) => (
  <Section
    title="Watch paths"
    hint="A push deploys the app and its previews only if it changes one of these, or the compose file or recipe."
    action={!locked['watchPaths'] && button('Change', WatchPathsDialog)}
  >
    {watchPaths.length > 0 ? <pre>{watchPaths.join('\n')}</pre> : <p>None, so every file counts.</p>}
    <Locked reason={locked['watchPaths']} />
  </Section>
);

const read = (form: FormData) => ({
  watchPaths: textIn(form, 'watchPaths')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== ''),
});

const WatchPathsDialog = (props: SettingsDialogProps) => (
  <ChangeDialog {...props} title="Watch paths" read={read}>
    <Field
      label="Paths"
      hint="One on each line, from the top of the repository. A line with ! first excludes, and the last match decides."
    >
      <textarea
        name="watchPaths"
        rows={5}
        spellCheck={false}
        placeholder={'apps/api/**\npackage-lock.json\n!**/*.md'}
        defaultValue={props.settings.watchPaths?.join('\n')}
      />
    </Field>
  </ChangeDialog>
);
