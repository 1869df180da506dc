// Reads and normalizes what the user typed into a form's fields.

export const textIn = (form: FormData, name: string): string => ((form.get(name) as string | null) ?? '').trim();

export const listIn = (form: FormData, name: string): string[] => textIn(form, name).match(/[^\s,;]+/g) ?? [];

/** Reads "My Shop" as my-shop. */
export const nameIn = (form: FormData, name: string): string =>
  textIn(form, name).toLowerCase().replaceAll(/\s+/g, '-');
