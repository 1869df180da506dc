import { readFileSync } from 'node:fs';
import { type AgentFile, parseAgentFile } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';

/** The current contents of agent.toml. */
export interface AgentConfig {
  readonly file: string;
  /**
   * Reads the file, and parses it if it has changed. While there is a `fault`, `granted` is the last valid version, so
   * that a typo cannot block a restart (I9).
   */
  read(): { readonly granted: AgentFile; readonly fault: Refusal | null };
}

export function openConfig(file: string): Outcome<AgentConfig> {
  let last: { readonly bytes: Buffer; readonly parsed: Outcome<AgentFile> } | null = null;
  const load = (): Outcome<AgentFile> => {
    let bytes: Buffer;
    try {
      bytes = readFileSync(file);
    } catch (error) {
      const remedy = 'Make it from agent.example.toml in the agent’s folder, or name another file with --config.';
      return refused(
        refusal('configuration-unreadable', `${file} cannot be read: ${(error as Error).message}.`, { remedy }),
      );
    }
    if (last?.bytes.equals(bytes) !== true) last = { bytes, parsed: parseAgentFile(bytes, file) };
    if (last.parsed.ok) return last.parsed;
    return refused({ ...last.parsed.refusal, remedy: 'Correct the shown line, on the agent’s machine.' });
  };

  const first = load();
  if (!first.ok) return first;
  let granted = first.value;
  return ok({
    file,
    read() {
      const loaded = load();
      if (loaded.ok) granted = loaded.value;
      return { granted, fault: loaded.ok ? null : loaded.refusal };
    },
  });
}
