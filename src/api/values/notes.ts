/** In a request, the notes that an agent keeps, separated by spaces. In a response, the one note that replaces them. */
export const NOTE_HEADER = 'X-Note';
