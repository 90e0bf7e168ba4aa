/** Errors for which the API itself gives no message. */
export const texts = {
  interrupted: "The download was interrupted, so no file was saved. Try again.",
  answered: (status: number) => `The API responded with status ${status}.`,
  unreachable: "Cannot reach devart. Check your connection",
  failed: "Something went wrong.",
};
