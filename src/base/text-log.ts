/** A log of plain sentences, without fields, as the agent and the keeper of a dnsmasq write them. */
export interface TextLog {
  info(message: string): void;
  warn(message: string): void;
}
