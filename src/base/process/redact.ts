/**
 * Returns a function that removes secrets from a log line: our tokens, JSON Web Tokens, the values of Authorization and of our cookies,
 * passwords in URLs, and the secrets and paths of webhooks. A library's error may quote a request, and a client may put its token in
 * any field.
 */
export function redaction(): (line: string) => string {
  // The path of a webhook matches %2F before it looks behind. Otherwise every character of a long URL would start a search backward.
  const secret =
    /\bipp_[\w-]{20,}|\bwhsec_[\w+/=]{8,}|%2F(?<=\/webhooks\/https?%3A%2F%2F[^\s"/]*%2F)[^\s"/]*|\beyJ[\w-]{8,}\.[\w-]+(?:\.[\w-]*)?|(?<=\b(?:Bearer|Token|Basic) )[\w~+/=.-]{8,}|(?<=__Host-ippool[\w-]*=)[^;"\s]+|(?<=:\/\/[^\s:/@"]*:)[^\s/@"]+(?=@)/g;
  return (line) => line.replace(secret, '[redacted]');
}
