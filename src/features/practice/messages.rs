//! The messages that a problem asks the student to handle.

use kvorum_practice::{MessageCard, Question, Term};
use yew::{Html, html};

use crate::ui::canvas::palette::hue;

/// Draws each message in its term's color, as the cluster view does.
pub(super) fn messages(question: &Question, cards: &[MessageCard]) -> Html {
    // The terms are in the same order as the cards.
    let terms = match question {
        Question::Vote(question) => vec![question.request.term],
        Question::Append(question) => vec![question.request.term],
        Question::Leader(question) => vec![question.request.term, question.reply.term],
        Question::Winners(_) | Question::Safe(_) | Question::Possible(_) => return Html::default(),
    };

    let messages = cards.iter().zip(terms).map(|(card, term)| message_card(card, term));
    html! { <div class="practice-messages">{ for messages }</div> }
}

fn message_card(card: &MessageCard, term: Term) -> Html {
    let fields = card.fields.iter().map(|(name, value)| {
        html! { <li><span class="quiet">{ name }</span>{ " " }<b>{ value }</b></li> }
    });
    let entries = card.entries.iter().map(|(index, entry)| {
        html! { <li>{ format!("entry {index}: {} (term {})", entry.command, entry.term) }</li> }
    });

    html! {
        <div class="practice-message" data-hue={hue(term.into())}>
            <h3>{ &card.title }</h3>
            <ul role="list" translate="no">{ for fields }</ul>
            if !card.entries.is_empty() { <ul role="list" translate="no">{ for entries }</ul> }
            if let Some(note) = &card.note { <small>{ note }</small> }
        </div>
    }
}
