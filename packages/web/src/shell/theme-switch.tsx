const KEY = 'idunn.theme';

function storage(): Storage | null {
  try {
    return localStorage;
  } catch {
    // A browser may forbid local storage. The theme then lasts as long as the tab.
    return null;
  }
}

const { dataset } = document.documentElement;

export function restoreTheme(): void {
  dataset['theme'] = storage()?.getItem(KEY) ?? 'system';
}

export function ThemeSwitch() {
  const choose = (theme: string): void => {
    dataset['theme'] = theme;
    storage()?.setItem(KEY, theme);
  };
  return (
    <select aria-label="Theme" defaultValue={dataset['theme']} onChange={(event) => choose(event.target.value)}>
      <option value="system">System</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  );
}
