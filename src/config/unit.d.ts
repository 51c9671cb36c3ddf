/** A systemd unit, which the bundle contains as text. */
declare module '*.service' {
  const text: string;
  export default text;
}

declare module '*.timer' {
  const text: string;
  export default text;
}

/** A hook, which the bundle contains as text. */
declare module '*.sh' {
  const text: string;
  export default text;
}
