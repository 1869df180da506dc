/** The name of Idunn's own target, which every fleet has in addition to its services. */
export const OBSERVER = 'observer';
