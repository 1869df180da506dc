/** Whether a binding, as it is written, is that of a Compose project. */
export const runsContainers = (file: Readonly<Record<string, unknown>>): boolean => file['compose'] !== undefined;
