import type { RepositoryLook } from '@idunn/client';
import { Field } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { FileField } from '../compose-file/file-field.tsx';

export const PasteFields = () => (
  <>
    <TextField label="Name" name="target" placeholder="wiki" required />
    <FileField
      label="Text of the compose file"
      hint="A Coolify template works as it is."
      name="text"
      rows={14}
      required
    />
    <FileField
      label="Variables (optional)"
      hint="As in a .env file. Secrets are stored encrypted."
      name="envText"
      rows={3}
    />
  </>
);

/** `choices` are set if the file does not show which of several containers is the website. */
export const WebsiteField = ({ choices }: Readonly<{ choices: readonly string[] }>) => (
  <>
    <TextField
      label="Website (optional)"
      hint="A container and its port, such as web:3000, or none."
      name="website"
      list="website-choices"
    />
    <datalist id="website-choices">
      {choices.map((choice) => (
        <option key={choice} value={choice} />
      ))}
    </datalist>
  </>
);

export const RunWith = ({
  look,
  onChange,
}: Readonly<{ look: RepositoryLook; onChange: (look: RepositoryLook) => void }>) => (
  <Field label="Run with">
    <select
      name="files"
      value={JSON.stringify(look.files)}
      onChange={(event) => onChange({ ...look, files: JSON.parse(event.target.value) as string[] })}
    >
      {look.choices.map((files) => (
        <option key={files.join()} value={JSON.stringify(files)}>
          {files.join(' with ')}
        </option>
      ))}
      <option value="[]">{look.hasRecipe ? 'recipe.toml' : 'Settings that Idunn proposes'}</option>
    </select>
  </Field>
);
